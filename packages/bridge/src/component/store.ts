/** Keeps all bridges in one record, so that their count and their ports are checked atomically. */
import { type NodeContext, NotReadyError, type StateService, UsageError } from '@mycelium/component'
import { jsonCodec, SignedRecordStore } from '@mycelium/component/records'
import type { AbortOptions } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import * as z from 'zod'
import { fingerprintOfKey } from '../keys.ts'
import { BRIDGES_KEY, KINDS } from './constants.ts'
import { NAMESPACED_BRIDGES } from './namespaced.ts'
import { BRIDGE_KEY } from './secret.ts'

/** How long, and at what interval, this node waits for its copy to show the current record. */
const CACHE_LAG_MS_MAX = 5_000
const CACHE_POLL_MS = 20

const address = z.object({ host: z.string(), port: z.int() })
/** A project or VM. One that gets its name later in another namespace is not meant. */
const guest = z.looseObject({ name: z.string(), namespace: z.string().optional() })

const exportTarget = z.discriminatedUnion('type', [
  z.looseObject({ type: z.literal('vm'), guest, port: z.int() }),
  z.looseObject({ type: z.literal('service'), service: z.string() }),
  z.looseObject({ type: z.literal('commands'), grants: z.array(z.string()) }),
  z.looseObject({
    type: z.literal('backups'),
    node: z.string(),
    /** Without it, the store is in the node's data directory. */
    folder: z.string().optional(),
    sizeBytes: z.int(),
    deletableUntil: z.int().optional(),
  }),
])

const exportRecord = z.looseObject({
  name: z.string(),
  target: exportTarget,
  mbit: z.number().optional(),
  streams: z.int().optional(),
})

const importRecord = z.looseObject({
  name: z.string(),
  /** The projects that may use it, and the address and port to which its internal name leads. */
  internal: z.looseObject({ guests: z.array(guest), address }).optional(),
  listen: z.looseObject({ nodes: z.array(z.string()), address }).optional(),
})

const link = z.looseObject({
  /** The fingerprints of this side's key, and of the other side's once it is known. */
  fingerprint: z.string(),
  peer: z.string().optional(),
  /** Where the inviting side is dialed. */
  addresses: z.array(address),
  /** Only the inviting side has it. */
  inviter: z
    .looseObject({
      port: z.int(),
      invitation: z.looseObject({ fingerprint: z.string(), expiresAt: z.number() }),
    })
    .optional(),
  /** This side's key, sealed for each full node. */
  copies: z.record(z.string(), z.string()),
})

const bridgeRecord = z.looseObject({
  name: z.string(),
  /** It is random, and stays when the keys are replaced. */
  id: z.string(),
  kind: z.enum(KINDS),
  link,
  exports: z.array(exportRecord),
  imports: z.array(importRecord),
})

const schema = z.looseObject({ version: z.literal(1), bridges: z.array(bridgeRecord) })

export type GuestRecord = z.output<typeof guest>
export type ExportTarget = z.output<typeof exportTarget>
export type ExportRecord = z.output<typeof exportRecord>
export type ImportRecord = z.output<typeof importRecord>
export type LinkRecord = z.output<typeof link>
export type BridgeRecord = z.output<typeof bridgeRecord>

type Deps = NodeContext & StateService

/** @throws {UsageError} there is no such bridge */
export function bridgeIn(bridges: readonly BridgeRecord[], name: string): BridgeRecord {
  const found = bridges.find((one) => one.name === name)
  if (found) return found
  throw new UsageError(`there is no bridge ${name}: see mycelium bridge list`)
}

export class BridgeStore {
  readonly #deps: Deps
  readonly #records: SignedRecordStore<z.output<typeof schema>>

  constructor(deps: Deps) {
    this.#deps = deps
    this.#records = new SignedRecordStore(deps, {
      ...NAMESPACED_BRIDGES.guarded(deps),
      codec: jsonCodec(schema),
    })
  }

  /** The bridges in this node's copy, which may lag. */
  get bridges(): readonly BridgeRecord[] {
    return this.#records.values[0]?.bridges ?? []
  }

  find(name: string): BridgeRecord | undefined {
    return this.bridges.find((one) => one.name === name)
  }

  /** Keeps {@link bridges} up to date until the result is disposed of. */
  follow(changed: () => void): AsyncDisposable {
    return this.#records.follow({ key: BRIDGES_KEY }, changed)
  }

  /** Returns the leader's bridges, once this node's copy has them too. */
  async read(options: AbortOptions): Promise<readonly BridgeRecord[]> {
    const { clock } = this.#deps
    const { signal = new AbortController().signal } = options
    const end = clock.now() + CACHE_LAG_MS_MAX
    for (;;) {
      const current = await this.#records.read(BRIDGES_KEY, options)
      if (current?.at === this.#records.cached.get(BRIDGES_KEY)?.at) return this.bridges
      if (clock.now() >= end) throw new NotReadyError('this node lags behind', { fix: 'try again' })
      await pause(CACHE_POLL_MS, signal, clock)
    }
  }

  /** Replaces the list of bridges. `decide` may be called several times, and throws to refuse. */
  async changeAll(
    decide: (now: readonly BridgeRecord[]) => BridgeRecord[],
    options: AbortOptions,
  ): Promise<void> {
    await this.#records.update(
      BRIDGES_KEY,
      (now) => {
        const bridges = decide(now?.bridges ?? [])
        return { value: bridges.length > 0 ? { ...now, version: 1 as const, bridges } : undefined }
      },
      options,
    )
    // The change is made, even if this node's copy does not show it in time.
    await this.read(options).catch(() => {})
  }

  /** Changes one bridge. Rejects with `ERR_NODE_USAGE` if there is none of this name. */
  async change(
    name: string,
    decide: (bridge: BridgeRecord, all: readonly BridgeRecord[]) => BridgeRecord,
    options: AbortOptions,
  ): Promise<void> {
    await this.changeAll((all) => {
      const changed = decide(bridgeIn(all, name), all)
      return all.map((one) => (one.name === name ? changed : one))
    }, options)
  }

  /** Returns a link with its key sealed for all full nodes. */
  linkWith(key: Uint8Array, rest: Pick<LinkRecord, 'peer' | 'addresses' | 'inviter'>): LinkRecord {
    const link = { ...rest, fingerprint: fingerprintOfKey(key), copies: {} }
    return BRIDGE_KEY.seal(this.#deps, { name: '', link }, key).link
  }
}
