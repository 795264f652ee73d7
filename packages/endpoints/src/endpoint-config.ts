import { checkRange, type NodeId } from '@mycelium/interface'
import { checkService } from './check-arguments.ts'
import { INSTANCES_MAX, PURPOSE_PREFIX_DEFAULT } from './constants.ts'
import { type Instance, STRATEGIES, type Strategy } from './core/instance-table.ts'

/** The listen address of an endpoint. Port 0 picks a free one. A Unix socket gets mode 0600. */
export type EndpointAddress =
  | { readonly host: string; readonly port: number }
  | { readonly path: string }

/**
 * What happens to the streams of a removed instance, and to clients while there is no instance.
 *
 * - `immediate`: its streams are reset at once, and a client that finds no instance is rejected
 * - `drain`: its streams continue for up to `timeoutMs`, and are then reset
 * - `wait`: like `drain`, and clients wait up to `timeoutMs` for an instance
 *
 * A longer timeout lets more streams finish, but may keep clients waiting in vain.
 */
export type FailurePolicy =
  | { readonly type: 'immediate' }
  | { readonly type: 'drain'; readonly timeoutMs: number }
  | { readonly type: 'wait'; readonly timeoutMs: number }

export interface EndpointInit {
  /** The service name at the serving end: 1 to 128 letters, digits or `. _ : @ -`. */
  readonly service: string
  readonly listen: EndpointAddress
  /**
   * `http` balances each HTTP/1.1 request separately and may retry it on another instance. `tcp`
   * balances each connection.
   *
   * @default 'tcp'
   */
  readonly protocol?: 'tcp' | 'http'
  /**
   * The initial instances, which `setInstances` replaces.
   * @default none
   */
  readonly instances?: readonly Instance[]
  /** @default 'round-robin' */
  readonly strategy?: Strategy
  /** @default immediate */
  readonly policy?: FailurePolicy
  /**
   * The prefix of each channel's purpose, before the service name.
   * @default 'endpoint/'
   */
  readonly purposePrefix?: string
  /**
   * The timeout for reaching one instance, including its channel, in ms.
   * @default 5_000
   */
  readonly connectMs?: number
  /**
   * The maximum number of client connections. More are closed at once.
   * @default 1_024
   */
  readonly connectionsMax?: number
  /**
   * The maximum number of clients waiting for an instance. More are rejected.
   * @default 256
   */
  readonly waitingMax?: number
  /**
   * How much of a request body is buffered for a retry, in bytes. With `connectionsMax` it bounds
   * the memory. A longer body is streamed and not retried.
   * @default 65_536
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
 * Applies the defaults to `init` and validates it.
 *
 * @throws {TypeError} a name or a choice is malformed
 * @throws {RangeError} a limit is out of range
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
