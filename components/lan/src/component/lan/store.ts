import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { codeOf, ConflictError, UsageError } from '@mycelium/component'
import {
  jsonCodec,
  type RecordCodec,
  SignedRecordStore,
  type SignedRecordStoreDeps,
  type StoredRecord,
} from '@mycelium/component/records'
import type { AbortOptions } from '@mycelium/interface'
import * as z from 'zod'
import { FORMER_VMS_MAX } from '../../constants.ts'
import {
  type LanPlan,
  NAME_ROUTER,
  poolsOf,
  PORTS_MAX,
  PUBLICATIONS_MAX,
  RANGE_ADDRESSES_MAX,
  type Refusal,
} from '../../core/plan.ts'
import { PORT_MAX } from '../../core/ports.ts'
import { vmName } from '../vm-name.ts'
import { LAN_KEY as key, PORT_ROWS_MAX, routedNames, servers } from './commands.ts'

/** The most attempts of a write. In each round, one of the concurrent writers succeeds. */
const ATTEMPTS_MAX = 32
/** What a signed record of 64 KiB holds beside its key and signature. */
const CONTENT_BYTES_MAX = 65_000
/** The most JSON that a compressed plan may have. */
const INFLATED_BYTES_MAX = 4 * 2 ** 20

const port = z.int().min(1).max(PORT_MAX)
const address = z.ipv4().exactOptional()
const ports = z.object({
  protocol: z.enum(['tcp', 'udp']),
  address,
  own: port,
  guest: port,
  count: z.int().min(1).max(PORTS_MAX),
})
const schema = z.object({
  range: z
    .object({ first: z.uint32(), last: z.uint32() })
    .refine(({ first, last }) => first <= last && last - first < RANGE_ADDRESSES_MAX)
    .exactOptional(),
  isDhcp: z.literal(true).exactOptional(),
  // A release that does not know this field uses DHCP, with the same slots and leases.
  usesOwnAddresses: z.literal(true).exactOptional(),
  publications: z
    .array(
      z.object({
        vm: z.union([vmName, z.literal(NAME_ROUTER)]),
        id: z.string(),
        address,
        isLeased: z.literal(true).exactOptional(),
        isShared: z.boolean(),
        ports: z.array(ports).max(PORT_ROWS_MAX),
        outgoing: servers.exactOptional(),
      }),
    )
    .max(PUBLICATIONS_MAX),
})

const plainCodec = jsonCodec<LanPlan>(schema)
const dhcpCodec = jsonCodec<{ readonly withDhcp: LanPlan }>(z.object({ withDhcp: schema }))
const routing = z.object({
  key: z.string(),
  isReserved: z.boolean(),
  routes: z.array(
    z.object({ vm: vmName, id: z.string(), names: routedNames, isPublic: z.boolean() }),
  ),
})
const routingCodec = jsonCodec<{ readonly version: 3; readonly plan: LanPlan }>(
  z.object({ version: z.literal(3), plan: schema.extend({ routing }) }),
)
const largeCodec = jsonCodec<{ readonly version: 4; readonly plan: LanPlan }>(
  z.object({ version: z.literal(4), plan: schema.extend({ routing: routing.exactOptional() }) }),
)

/**
 * A plan that uses DHCP or names is nested, so that releases without them report it as a later
 * version. Otherwise they would ignore its new fields, and drop them with their next change.
 */
function encodePlain(plan: LanPlan): Uint8Array {
  if (plan.routing) return routingCodec.encode({ version: 3, plan })
  return plan.isDhcp || poolsOf(plan).includes('dhcp')
    ? dhcpCodec.encode({ withDhcp: plan })
    : plainCodec.encode(plan)
}

/** Returns true if the plan must be compressed, so that releases up to 9cf15b6a cannot read it. */
export function isLarge(plan: LanPlan): boolean {
  return plan.publications.length > FORMER_VMS_MAX || encodePlain(plan).length > CONTENT_BYTES_MAX
}

function encodeLarge(plan: LanPlan): Uint8Array {
  const json = largeCodec.encode({ version: 4, plan })
  const content = deflateRawSync(json)
  if (json.length <= INFLATED_BYTES_MAX && content.length <= CONTENT_BYTES_MAX) return content
  throw new ConflictError('the ports and names of all published VMs do not fit into one record', {
    remedy: 'publish fewer',
  })
}

function decodeLarge(content: Uint8Array): LanPlan | undefined {
  try {
    const json = inflateRawSync(content, { maxOutputLength: INFLATED_BYTES_MAX })
    return largeCodec.decode(json, key)?.plan
  } catch {
    return undefined // It is of a later version.
  }
}

const codec: RecordCodec<LanPlan> = {
  encode: (plan) => (isLarge(plan) ? encodeLarge(plan) : encodePlain(plan)),
  decode: (content) =>
    plainCodec.decode(content, key) ??
    dhcpCodec.decode(content, key)?.withDhcp ??
    routingCodec.decode(content, key)?.plan ??
    decodeLarge(content),
}

export interface DatedPlan {
  readonly plan: LanPlan
  /** The write time, which grows with each change. */
  readonly at: number
}

const EMPTY_PLAN: LanPlan = { publications: [] }

/**
 * The LAN plan in the shared state. It is a single record, so that no address or port is assigned
 * twice.
 */
export class StoredPlan {
  readonly #records: SignedRecordStore<LanPlan>

  constructor(deps: SignedRecordStoreDeps) {
    this.#records = new SignedRecordStore(deps, {
      codec,
      attemptsMax: ATTEMPTS_MAX,
      // The commands of the LAN report an invalid record as `ERR_SPORES_RECORD`.
      onUnreadable: (error) => {
        throw codeOf(error.cause) === 'ERR_SPORES_RECORD' ? error.cause : error
      },
    })
  }

  /** Calls `changed` with each new plan. An unreadable plan counts as empty. */
  follow(changed: (plan: DatedPlan) => void): AsyncDisposable {
    return this.#records.follow({ key }, () => changed(datedPlanOf(this.#records.cached.get(key))))
  }

  async read(options: AbortOptions): Promise<DatedPlan> {
    return datedPlanOf(await this.#records.read(key, options))
  }

  /**
   * Changes the plan. Rejects with `ERR_NODE_USAGE` or `ERR_NODE_CONFLICT` for a refusal, and
   * otherwise like `transact`.
   */
  async change(
    change: (before: LanPlan) => Promise<LanPlan | Refusal>,
    options: AbortOptions,
  ): Promise<DatedPlan> {
    const decide = async (before = EMPTY_PLAN) => {
      const plan = await change(before)
      if ('problem' in plan) throw new (plan.isTaken ? ConflictError : UsageError)(plan.problem)
      // An empty plan is deleted, which lets the component stop.
      const isEmpty = poolsOf(plan).length === 0 && plan.publications.length === 0
      return { value: isEmpty ? undefined : plan }
    }
    return datedPlanOf(await this.#records.update(key, decide, options))
  }
}

function datedPlanOf(record: StoredRecord<LanPlan | undefined> | undefined): DatedPlan {
  return { plan: record?.value ?? EMPTY_PLAN, at: record?.at ?? 0 }
}
