/** The file in which `recover` keeps its end of a bridge, until the daemon takes that over. */
import { join } from 'node:path'
import { type Paths, readStateFile, writeStateFile } from '@mycelium/component'
import * as z from 'zod'

const recovery = z.lazy(() =>
  z.object({
    /** The bridge's key, in base64. */
    key: z.string(),
    /** The other side, once it has accepted the key. */
    peer: z
      .object({
        fingerprint: z.string(),
        addresses: z.array(z.object({ host: z.string(), port: z.int() })).readonly(),
      })
      .optional(),
    /** The store, once the recovery has succeeded. Without it, a daemon discards the file. */
    store: z.object({ bridge: z.string(), name: z.string() }).optional(),
  }),
)

export type Recovery = z.output<typeof recovery>

export const recoveryPathOf = ({ dataFolder }: Paths): string =>
  join(dataFolder, 'components', 'bridges', 'recovery.json')

export async function readRecovery(paths: Paths): Promise<Recovery | undefined> {
  const bytes = await readStateFile(recoveryPathOf(paths))
  return bytes && recovery.parse(JSON.parse(Buffer.from(bytes).toString()))
}

export function writeRecovery(paths: Paths, value: Recovery): Promise<void> {
  return writeStateFile(recoveryPathOf(paths), JSON.stringify(value))
}
