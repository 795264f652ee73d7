import { ConflictError } from '@mycelium/component'
import { NamedStore, type SignedRecordStoreDeps } from '@mycelium/component/records'
import type { AbortOptions } from '@mycelium/interface'
import * as z from 'zod'
import { NETWORKS_PREFIX, RECORD_BYTES_MAX } from '../constants.ts'
import type { Attachment, PrivateNetwork } from '../core/networks.ts'
import { NAMESPACED_NETWORKS } from './namespaced.ts'

const byte = z.int().min(2).max(254)
const ofNetwork = { name: z.string(), vlan: byte }
const ofMember = {
  pool: byte.max(240),
  services: z.array(z.object({ service: z.string(), host: byte, aliases: z.array(z.string()) })),
}

/** The schema of an attachment, which snapshots and backups store. */
export const attachment: z.ZodType<Attachment> = z.object({ ...ofNetwork, ...ofMember })

/** The schema is loose, so that an update preserves the fields of later versions. */
const schema = z.looseObject({
  version: z.literal(1),
  namespace: z.string(),
  networks: z.array(
    z.looseObject({
      ...ofNetwork,
      members: z.array(z.looseObject({ project: z.string(), owner: z.string(), ...ofMember })),
    }),
  ),
})

type Networks = readonly PrivateNetwork[]

export interface NetworksRecord {
  readonly version: 1
  readonly namespace: string
  readonly networks: Networks
}

/** Stores the private networks. Those of one namespace change atomically. */
export class NetworkStore extends NamedStore<NetworksRecord> {
  constructor(deps: SignedRecordStoreDeps) {
    super(deps, NETWORKS_PREFIX, schema, NAMESPACED_NETWORKS.guarded(deps))
  }

  async read(namespace: string, options: AbortOptions): Promise<Networks> {
    return (await this.find(namespace, options))?.networks ?? []
  }

  /** Returns the changed networks. `change` may be called several times, and throws to refuse. */
  async change(
    namespace: string,
    change: (now: Networks) => Networks,
    options: AbortOptions,
  ): Promise<Networks> {
    const changed = (now?: NetworksRecord): NetworksRecord | undefined => {
      const networks = change(now?.networks ?? [])
      if (Buffer.byteLength(JSON.stringify(networks)) > RECORD_BYTES_MAX) {
        throw new ConflictError(
          `the networks of a namespace hold at most ${RECORD_BYTES_MAX} bytes of names`,
          { remedy: 'take services or aliases off them' },
        )
      }
      return networks.length === 0 ? undefined : { ...now, version: 1, namespace, networks }
    }
    return (await this.replace(namespace, changed, options))?.networks ?? []
  }
}
