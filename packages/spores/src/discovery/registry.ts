/**
 * The registry of nodes and services: records in the shared state that each node signs about
 * itself. Everything that it returns has been verified.
 */
import {
  type CborValue,
  type Crypto,
  decodeCanonical,
  encodeCanonical,
  type NetworkId,
  type Signer,
} from '@mycelium/identity'
import type {
  AbortOptions,
  Clock,
  Defaulted,
  KeyValue,
  KeyValueState,
  Logger,
  NodeId,
  UnixMs,
} from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkFactory,
  checkFields,
  checkType,
  givenOptions,
  type Shape,
} from '@mycelium/interface/arguments'
import { Mirror, readPrefix } from '@mycelium/interface/mirror'
import { withClock } from '@mycelium/interface/system'
import { NODES_PREFIX, RECORD_BYTES_MAX, RECORD_LIST_MAX, SERVICES_PREFIX } from '../constants.ts'
import type { Health } from '../core/discovery/entry.ts'
import { SporesRecordError } from '../errors.ts'
import { quoted } from '../quoted.ts'
import { readRecord, signRecord } from '../records/records.ts'

/** The longest string in a registry record. A relayed multiaddr has about 200 characters. */
export const RECORD_TEXT_CHARS_MAX = 512

/** What a node announces about itself. */
export interface NodeRecord {
  /** The node's multiaddrs. */
  readonly addresses: readonly string[]
  readonly nodeType: string
  readonly roles: readonly string[]
  /** The software version. */
  readonly version: string
  /** The number of CPU cores, or 0 if not announced. */
  readonly cores: number
  readonly memoryBytes: number
}

/** One instance of a service, as its node announces it. */
export interface ServiceRecord {
  /** The instance's multiaddrs or URLs. */
  readonly endpoints: readonly string[]
  readonly version: string
  /** The instance's capabilities, under names that the service's users agree on. */
  readonly details?: ServiceDetails
}

export type ServiceDetails = Readonly<Record<string, readonly string[]>>

export interface KnownNode extends NodeRecord {
  readonly node: NodeId
  /** When the record was written, by the node's clock. */
  readonly at: UnixMs
}

export interface KnownService extends ServiceRecord {
  readonly service: string
  readonly node: NodeId
  readonly name: string
  readonly at: UnixMs
  /** The result of the instance's health probe, if it has one. */
  readonly health?: Exclude<Health, 'unchecked'>
}

export interface RegistryDeps {
  readonly clock: Clock
  readonly state: KeyValueState
  readonly crypto: Pick<Crypto, 'verify'>
  readonly signer: Signer
  readonly logger: Logger
}

export interface RegistryInit {
  readonly self: NodeId
  readonly network: NetworkId
  /** Called when a node's record is added, changed or deleted. */
  readonly onNode?: (node: NodeId, record: KnownNode | undefined) => void
}

type Drop = (key: string, error: unknown) => void

const SERVICE_NAME = /^[a-z0-9][a-z0-9.-]{0,62}$/

const NODE: Shape<NodeRecord> = {
  addresses: 'strings',
  nodeType: 'string',
  roles: 'strings',
  version: 'string',
  cores: 'number',
  memoryBytes: 'number',
}
const SERVICE = {
  endpoints: 'strings',
  version: 'string',
  details: 'object?',
  health: 'string?',
} as const
const PUT_OPTIONS = { ...ABORT_OPTIONS, leaseId: 'bigint|number?' } as const

/** The records of all nodes and services, kept up to date from {@link KeyValueState}. */
export class Registry implements AsyncDisposable {
  readonly #deps: RegistryDeps
  readonly #init: RegistryInit
  readonly #nodes = new Map<NodeId, KnownNode>()
  readonly #services = new Map<string, KnownService>()
  /** The same records by service, and those of this node. Components poll both. */
  readonly #byService = new Map<string, Map<string, KnownService>>()
  readonly #own = new Map<string, KnownService>()
  readonly #mirrors: readonly Mirror[]
  readonly #listeners = new Set<() => void>()
  #lastAt: UnixMs = 0
  #droppedCount = 0

  constructor(deps: Defaulted<RegistryDeps>, init: RegistryInit) {
    checkFactory(
      'new Registry',
      [deps, { state: 'object', crypto: ['verify'], signer: ['sign'], logger: ['log'] }],
      [init, { self: 'string', network: 'string', onNode: 'function?' }],
    )
    this.#deps = withClock(deps)
    this.#init = init
    this.#mirrors = [
      new Mirror(deps, {
        prefix: NODES_PREFIX,
        changed: (key, current) => this.#nodeChanged(key, current),
      }),
      new Mirror(deps, {
        prefix: SERVICES_PREFIX,
        changed: (key, current) => this.#serviceChanged(key, current),
      }),
    ]
  }

  /** Resolves when the initial records have all been read. */
  async whole(): Promise<void> {
    await Promise.all(this.#mirrors.map((mirror) => mirror.whole))
  }

  get nodes(): readonly KnownNode[] {
    return [...this.#nodes.values()]
  }

  node(node: NodeId): KnownNode | undefined {
    checkType('node', node, 'string')
    return this.#nodes.get(node)
  }

  /** Returns the instances of one service, or of all services. */
  services(service?: string): readonly KnownService[] {
    checkType('service', service, 'string?')
    const records = service === undefined ? this.#services : this.#byService.get(service)
    return [...(records?.values() ?? [])]
  }

  /** Calls `changed` after each change of a node or an instance, until `signal` aborts. */
  watch(changed: () => void, signal: AbortSignal): void {
    checkType('changed', changed, 'function')
    checkType('signal', signal, 'signal')
    if (signal.aborted) return
    this.#listeners.add(changed)
    signal.addEventListener('abort', () => this.#listeners.delete(changed))
  }

  /** The instances of this node. */
  get ownServices(): readonly KnownService[] {
    return [...this.#own.values()]
  }

  /** The number of records that were ignored because they were forged or malformed. */
  get droppedCount(): number {
    return this.#droppedCount
  }

  /**
   * Reads the instances of one service from a majority. Unlike {@link services}, the result is
   * never stale. Rejects as {@link KeyValueState.range} does.
   */
  async readServices(service: string, options?: AbortOptions): Promise<readonly KnownService[]> {
    checkType('service', service, 'string')
    const items = await readPrefix(this.#deps.state, `${SERVICES_PREFIX}${service}/`, options)
    // The mirror counts the invalid records, once each.
    return items.flatMap((item) => this.#readInstance(item, () => {}) ?? [])
  }

  /** Publishes this node's record. Rejects as {@link KeyValueState.transact} does. */
  async announce(record: NodeRecord, options?: AbortOptions): Promise<void> {
    checkFields('record', record, NODE)
    const { addresses, nodeType, roles, version, cores, memoryBytes } = record
    const content = { addresses, nodeType, roles, version, cores, memoryBytes }
    await this.#put(NODES_PREFIX + this.#init.self, content, options)
  }

  /**
   * Publishes that this node runs an instance of a service. With `leaseId`, the record expires with
   * that lease.
   *
   * @throws {RangeError} if a name is invalid
   */
  async register(
    service: string,
    name: string,
    record: ServiceRecord,
    options: AbortOptions & { readonly leaseId?: bigint } = {},
  ): Promise<void> {
    checkType('record', record, 'object')
    const { endpoints, version, details } = record
    await this.publish({ service, name, endpoints, version, ...(details && { details }) }, options)
  }

  /** Like {@link register}, but the record may also have the result of a health probe. */
  async publish(
    record: Omit<KnownService, 'node' | 'at'>,
    options: AbortOptions & { readonly leaseId?: bigint } = {},
  ): Promise<void> {
    checkFields('record', record, SERVICE)
    const { service, name, endpoints, version, details, health } = record
    for (const list of Object.values(details ?? {})) checkType('each of details', list, 'strings')
    const content = { endpoints, version, ...(details && { details }), ...(health && { health }) }
    await this.#put(serviceKey(service, this.#init.self, name), content, options)
  }

  async deregister(service: string, name: string, options?: AbortOptions): Promise<void> {
    const key = serviceKey(service, this.#init.self, name)
    const success = [{ type: 'delete', range: { key } } as const]
    await this.#deps.state.transact({ compare: [], success }, options)
  }

  async #put(
    key: string,
    content: CborValue,
    options: AbortOptions & { readonly leaseId?: bigint } = {},
  ): Promise<void> {
    const { leaseId, signal } = givenOptions('a write of a record', options, PUT_OPTIONS)
    const { signer, clock, state } = this.#deps
    // A clock that was set back must not make a record older than the one before.
    this.#lastAt = Math.max(this.#lastAt + 1, Math.floor(clock.unixMs()))
    const value = signRecord(
      signer,
      { network: this.#init.network, key },
      { at: this.#lastAt, content: encodeCanonical(content) },
    )
    const put = { type: 'put', key, value, ...(leaseId !== undefined && { leaseId }) } as const
    await state.transact({ compare: [], success: [put] }, signal ? { signal } : {})
  }

  /** Stops following the records. The calls that go to the shared state keep working. */
  async stop(): Promise<void> {
    await Promise.all(this.#mirrors.map((mirror) => mirror.stop()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  #nodeChanged(key: string, current: KeyValue | undefined): void {
    const node = key.slice(NODES_PREFIX.length) as NodeId
    const known = current && this.#read(current, node, readNode, this.#drop)
    if (known === undefined) this.#nodes.delete(node)
    else this.#nodes.set(node, { node, ...known })
    this.#init.onNode?.(node, this.#nodes.get(node))
    for (const listener of this.#listeners) listener()
  }

  #serviceChanged(key: string, current: KeyValue | undefined): void {
    const known = current && this.#readInstance(current, this.#drop)
    const [, service = '', node] = key.split('/')
    const ofService = this.#byService.get(service) ?? new Map<string, KnownService>()
    for (const records of [this.#services, ofService, node === this.#init.self && this.#own]) {
      if (records && known) records.set(key, known)
      else if (records) records.delete(key)
    }
    if (ofService.size > 0) this.#byService.set(service, ofService)
    else this.#byService.delete(service)
    for (const listener of this.#listeners) listener()
  }

  #readInstance(item: KeyValue, drop: Drop): KnownService | undefined {
    const [, service = '', node = '', name = '', ...more] = item.key.split('/')
    // Ignore keys below an instance's key, whoever signed them.
    if (more.length > 0) return undefined
    const known = this.#read(item, node as NodeId, readService, drop)
    return known && { service, node: node as NodeId, name, ...known }
  }

  readonly #drop: Drop = (key, error) => {
    this.#droppedCount++
    this.#deps.logger.log('warn', 'record ignored', { key, error: String(error) })
  }

  /** Verifies and parses a record. Returns `undefined` if it must be treated as absent. */
  #read<T extends object>(
    { key, value }: KeyValue,
    owner: NodeId,
    parse: (content: CborValue) => T | undefined,
    drop: Drop,
  ): (T & { readonly at: UnixMs }) | undefined {
    const { crypto } = this.#deps
    try {
      const place = { network: this.#init.network, key }
      const { writer, at, content } = readRecord(crypto, place, value)
      if (writer !== owner) throw new SporesRecordError(key, 'it is signed by another node')
      const parsed = parse(decodeCanonical(content, { bytesMax: RECORD_BYTES_MAX }))
      if (parsed === undefined) throw new SporesRecordError(key, 'its content is malformed')
      return { ...parsed, at }
    } catch (error) {
      drop(key, error)
      return undefined
    }
  }
}

/** @throws {RangeError} if a name is invalid */
export function checkServiceNames(names: Readonly<Record<string, string>>): void {
  for (const [what, text] of Object.entries(names)) {
    if (typeof text === 'string' && SERVICE_NAME.test(text)) continue
    throw new RangeError(`${what} must match ${SERVICE_NAME}, got ${quoted(text)}`)
  }
}

function serviceKey(service: string, node: NodeId, name: string): string {
  checkServiceNames({ service, name })
  return `${SERVICES_PREFIX}${service}/${node}/${name}`
}

function readNode(content: CborValue): NodeRecord | undefined {
  const { addresses, nodeType, roles, version, cores, memoryBytes } = fieldsOf(content)
  if (!isTexts(addresses) || !isText(nodeType) || !isTexts(roles) || !isText(version)) return
  if (typeof cores !== 'number' || typeof memoryBytes !== 'number') return
  return { addresses, nodeType, roles, version, cores, memoryBytes }
}

function readService(
  content: CborValue,
): (ServiceRecord & Pick<KnownService, 'health'>) | undefined {
  const { endpoints, version, details, health } = fieldsOf(content)
  if (!isTexts(endpoints) || !isText(version)) return undefined
  const isProbed = health === 'passing' || health === 'failing'
  return { endpoints, version, ...(isDetails(details) && { details }), ...(isProbed && { health }) }
}

/** Malformed details are dropped, so whoever needs them skips this instance. */
function isDetails(value: unknown): value is ServiceDetails {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false
  const entries = Object.entries(value)
  return (
    entries.length <= RECORD_LIST_MAX && entries.every((one) => isText(one[0]) && isTexts(one[1]))
  )
}

function fieldsOf(content: CborValue): Readonly<Record<string, unknown>> {
  return typeof content === 'object' && content !== null ? { ...content } : {}
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && value.length <= RECORD_TEXT_CHARS_MAX
}

function isTexts(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.length <= RECORD_LIST_MAX && value.every(isText)
}
