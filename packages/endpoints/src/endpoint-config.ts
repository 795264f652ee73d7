import { checkRange, type NodeId } from '@mycelium/interface'
import { checkService } from './check-arguments.ts'
import { INSTANCES_MAX, PURPOSE_PREFIX_DEFAULT } from './constants.ts'
import { type Instance, STRATEGIES, type Strategy } from './core/instance-table.ts'

/** Where an endpoint listens; port 0 takes any. A unix socket has mode 0600. */
export type EndpointAddress =
  { readonly host: string; readonly port: number } | { readonly path: string }

/**
 * What becomes of the streams of an instance that goes, and of clients while there is none.
 *
 * - `immediate`: its streams are reset at once; a client that finds no instance is turned away
 * - `drain`: its streams go on for up to `timeoutMs`, then they are reset
 * - `wait`: as `drain`, and clients that find no instance wait for one, up to `timeoutMs`
 *
 * Longer lets more streams end well, and lets clients wait longer for what does not come.
 */
export type FailurePolicy =
  | { readonly type: 'immediate' }
  | { readonly type: 'drain'; readonly timeoutMs: number }
  | { readonly type: 'wait'; readonly timeoutMs: number }

export interface EndpointInit {
  /** As the serving end names it: 1 to 128 letters, digits or `. _ : @ -`. */
  readonly service: string
  readonly listen: EndpointAddress
  /**
   * `http`: HTTP/1.1, each request goes to an instance of its own choice, and may be repeated
   * elsewhere. `tcp`: each connection does.
   *
   * @default 'tcp'
   */
  readonly protocol?: 'tcp' | 'http'
  /** Those at the beginning; `setInstances` changes them. @default none */
  readonly instances?: readonly Instance[]
  /** @default 'round-robin' */
  readonly strategy?: Strategy
  /** @default immediate */
  readonly policy?: FailurePolicy
  /** Begins the purpose of each channel; the name of the service follows. @default 'endpoint/' */
  readonly purposePrefix?: string
  /** Bound on reaching one instance, its channel included, in milliseconds. @default 5_000 */
  readonly connectMs?: number
  /** Connections of clients; more are closed at once. @default 1_024 */
  readonly connectionsMax?: number
  /** Clients that wait for an instance; more are turned away. @default 256 */
  readonly waitingMax?: number
  /**
   * Bytes of a body that are kept so that the request can be repeated. With `connectionsMax` it
   * bounds the memory; a longer body is sent on as it comes, once. @default 65_536
   */
  readonly bodyBytesMax?: number
}

export type EndpointConfig = Required<Omit<EndpointInit, 'instances'>>

const DEFAULTS = {
  protocol: 'tcp',
  strategy: 'round-robin',
  policy: { type: 'immediate' },
  purposePrefix: PURPOSE_PREFIX_DEFAULT,
  connectMs: 5_000,
  connectionsMax: 1_024,
  waitingMax: 256,
  bodyBytesMax: 65_536,
} as const

const TIMEOUT_MS_MAX: number = 2 ** 31 - 1

/**
 * The configuration that `init` means.
 *
 * @throws {TypeError} a name or a choice is malformed
 * @throws {RangeError} a bound is out of its range
 */
export function resolveEndpointConfig(init: EndpointInit): EndpointConfig {
  const { instances: _, ...rest } = init
  const config = Object.freeze({ ...DEFAULTS, ...rest })
  checkService(config.service)
  if (!['tcp', 'http'].includes(config.protocol)) {
    throw new TypeError(`protocol must be tcp or http, got ${config.protocol}`)
  }
  if (!STRATEGIES.includes(config.strategy)) {
    throw new TypeError(`strategy must be ${STRATEGIES.join(', ')}, got ${config.strategy}`)
  }
  if (!['immediate', 'drain', 'wait'].includes(config.policy.type)) {
    throw new TypeError(`policy must be immediate, drain or wait, got ${config.policy.type}`)
  }
  if (config.policy.type !== 'immediate') {
    checkRange('policy.timeoutMs', config.policy.timeoutMs, [1, TIMEOUT_MS_MAX])
  }
  checkRange('connectMs', config.connectMs, [1, TIMEOUT_MS_MAX])
  checkRange('connectionsMax', config.connectionsMax, [1, 2 ** 16])
  checkRange('waitingMax', config.waitingMax, [0, 2 ** 16])
  checkRange('bodyBytesMax', config.bodyBytesMax, [0, 2 ** 30])
  return config
}

/**
 * @throws {TypeError} a node is named twice
 * @throws {RangeError} too many instances, or a number out of its range
 */
export function checkInstances(instances: readonly Instance[]): void {
  if (instances.length > INSTANCES_MAX) {
    throw new RangeError(`instances must be at most ${INSTANCES_MAX}, got ${instances.length}`)
  }
  const nodes = new Set<NodeId>()
  for (const { node, weight = 1, rttMs = 0, load = 0 } of instances) {
    if (nodes.has(node)) throw new TypeError(`instances must name a node once, got ${node} twice`)
    nodes.add(node)
    if (!(weight > 0 && weight < Infinity)) {
      throw new RangeError(`weight must be above 0, got ${weight}`)
    }
    if (!(rttMs >= 0)) throw new RangeError(`rttMs must be at least 0, got ${rttMs}`)
    if (!Number.isFinite(load)) throw new RangeError(`load must be a number, got ${load}`)
  }
}
