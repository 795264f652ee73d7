/** The argument checks of the providers and their channels. */
import type {
  AbortOptions,
  BulkReceiveOptions,
  BulkSendOptions,
  Defaulted,
  NodeId,
} from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkFactory,
  checkReleasedOptions,
  checkType,
  type Shape,
} from '@mycelium/interface/arguments'
import type { ChannelDeps, ChannelInit } from './channel-config.ts'
import type { TlsCredentials } from './tls-sockets.ts'

export const CHANNEL_INIT: Shape<ChannelInit> = {
  messageBytesMax: 'number?',
  bufferBytesMax: 'number?',
  keepAliveMs: 'number?',
  silenceMs: 'number?',
  graceMs: 'number?',
  isRefusalFinal: 'boolean?',
  connectMs: 'number?',
  backoffMs: 'number?',
  retryMs: 'number?',
  strategy: 'string?',
  backoffMsMax: 'number?',
  sessionsMax: 'number?',
}

export const RECEIVE_OPTIONS: Shape<BulkReceiveOptions> = {
  ...ABORT_OPTIONS,
  mayDelayAcknowledgments: 'boolean?',
  acknowledgmentDelayMs: 'number?',
}

/** Node's TLS also takes PEM in a `Buffer`. */
export const CREDENTIALS: Shape<TlsCredentials> = {
  certificate: 'string|bytes',
  privateKey: 'string|bytes',
}

/**
 * Checks the arguments of the factory of a provider.
 * @throws {TypeError} if a type is wrong
 */
export function checkProvider<Deps extends Defaulted<ChannelDeps>, Init>(
  caller: string,
  [deps, depsShape]: readonly [Deps, NoInfer<Partial<Shape<Deps>>>],
  init: readonly [Init, NoInfer<Shape<Init>>],
): void {
  checkFactory(caller, [deps, depsShape], init)
  checkType('paceFrames', deps.paceFrames, 'function?')
  checkType('idleKeepAlive', deps.idleKeepAlive, 'function?')
  if (deps.clock !== undefined) checkType('clock', deps.clock, ['now', 'schedule'])
  if (deps.random !== undefined) checkType('random', deps.random, ['bytes', 'below'])
}

/** Checks the options of a call that takes only a signal, and returns that. */
export function signalOf(
  caller: string,
  options: AbortOptions | undefined,
): AbortOptions['signal'] {
  if (options === undefined) return undefined
  checkReleasedOptions(caller, options, ABORT_OPTIONS)
  return options?.signal ?? undefined
}

/** @throws {TypeError} if an argument of `open` has a wrong type */
export function checkOpen(remote: NodeId, purpose: string): void {
  checkType('remote', remote, 'string')
  checkType('purpose', purpose, 'string')
}

/**
 * Checks the options of `send`. That runs for every message, so it looks for unknown options only
 * if `isFirst`, and otherwise makes just a few comparisons.
 *
 * @throws {TypeError | RangeError} if the channel could not use them
 */
export function checkSend(options: BulkSendOptions, isFirst: boolean): void {
  if (options === null) checkType('options', options, 'object')
  const { priority, onReleased, signal } = options
  const hasPriority = priority === undefined || priority === 'bulk' || priority === 'control'
  const isUsable =
    typeof options === 'object' &&
    hasPriority &&
    (onReleased === undefined || typeof onReleased === 'function') &&
    (signal === undefined || signal instanceof AbortSignal)
  if (isUsable && !isFirst) return
  checkReleasedOptions('send', options, {
    ...ABORT_OPTIONS,
    priority: 'string?',
    onReleased: 'function?',
    mayWait: 'boolean?',
  })
  if (!hasPriority && priority !== null) {
    throw new RangeError(`priority must be one of control, bulk, got ${priority}`)
  }
}

/** @throws {TypeError} if the argument of `sink` cannot be iterated */
export function checkSource(source: unknown): void {
  if (!(Symbol.asyncIterator in Object(source))) checkType('source', source, 'iterable')
}
