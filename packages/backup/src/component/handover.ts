/** The content of the file that `recover` leaves for the daemon. */
import { openKeyCopy, shareKey } from '@mycelium/component/records'
import * as z from 'zod'
import { access } from './access.ts'
import { pending } from './store.ts'

const PURPOSE = 'access to backups during a recovery'

const handover = z.object({
  access,
  /** The id of the backup of the network's state. */
  networkId: z.string(),
  /** The members at the time of that backup. */
  members: z.array(z.string()),
  pending: z.array(pending),
  policies: z.record(z.string(), z.string()).optional(),
})

export type Handover = z.output<typeof handover>

/** Encodes the file. The passphrase and the login are sealed for the restored node. */
export function encodeHandover({ access: secrets, ...rest }: Handover, node: string): string {
  const bytes = Buffer.from(JSON.stringify(secrets))
  const sealedAccess = shareKey(bytes, { purpose: PURPOSE, copies: {} }, [node])[node]
  return JSON.stringify({ ...rest, sealedAccess })
}

/** Decodes the file with the node's key. Earlier versions wrote `access` unsealed. */
export function decodeHandover(bytes: Uint8Array, seed: Uint8Array): Handover {
  const file = z.looseObject({ sealedAccess: z.string().optional() }).parse(parseJson(bytes))
  if (file.sealedAccess === undefined) return handover.parse(file)
  const secrets = openKeyCopy(file.sealedAccess, { seed, purpose: PURPOSE })
  return handover.parse({ ...file, access: parseJson(secrets) })
}

const parseJson = (bytes: Uint8Array): unknown => JSON.parse(Buffer.from(bytes).toString())
