/** Reads a context: the saved login of a remote network. */
import { basename, join } from 'node:path'
import * as z from 'zod'
import { readBounded } from '../machine/bounded-file.ts'
import { decodeText } from '../core/typed-text.ts'
import { codeOf, UsageError } from '../errors.ts'

/** The most addresses that a login lists. They must fit into a token. */
export const ADDRESSES_MAX = 32
/** The size limit of a context's file. A real one has about 1 KiB. */
const FILE_BYTES_MAX = 65_536

export const loginSchema = z.lazy(() =>
  z.object({
    /** The name of the network. */
    network: z.string().max(64),
    /** The certificate of the network's CA, as PEM. The client trusts no other. */
    ca: z.string().max(4_096),
    secret: z.string().regex(/^[\w-]{43}$/),
    addresses: z
      .array(z.string().regex(/^(?:[\w.-]{1,253}|\[[\da-f:.]+\]):\d{1,5}$/i, 'must be HOST:PORT'))
      .min(1)
      .max(ADDRESSES_MAX),
  }),
)

/** All that a client needs to run commands in a network of which it is no member. */
export type Login = z.output<typeof loginSchema>

/** Reads the context in a directory. Rejects with `ERR_NODE_USAGE` if it is absent or damaged. */
export async function readContext(folder: string): Promise<Login> {
  const file = join(folder, 'login.json')
  const name = basename(folder)
  const bytes = await readBounded({ file, what: 'the context', bytesMax: FILE_BYTES_MAX }).catch(
    (error: Error) => {
      if (codeOf(error.cause) !== 'ENOENT') throw error
      throw new UsageError(`there is no context ${name}: see mycelium context list`)
    },
  )
  try {
    return loginSchema.parse(JSON.parse(decodeText(bytes)))
  } catch {
    // The parser's message would quote the secret.
    throw new UsageError(`${file} is damaged`, {
      remedy: `mycelium context remove ${name}, and log in again`,
    })
  }
}
