/** The public face of a node: its replicas, its clients, and the commands of the process table. */
import type { Duplex } from 'node:stream'
import {
  type AbortOptions,
  checkRange,
  type Defaulted,
  type NodeId,
  type Startable,
} from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkFactory,
  checkReleasedOptions,
  checkType,
  givenOptions,
  type Shape,
} from '@mycelium/interface/arguments'
import { withClockAndRandom } from '@mycelium/interface/system'
import { Attachment, type AttachOptions } from './client/attach.ts'
import { Connection } from './client/connection.ts'
import { Gateway } from './client/gateway.ts'
import { type LogsOptions, readLogs } from './client/logs.ts'
import { REPLICAS_PER_NODE_MAX } from './constants.ts'
import { nodesOf } from './core/definition.ts'
import type { ProcessExit } from './core/log-entry.ts'
import type { Message, ReplicaStatus, Request } from './core/messages.ts'
import type { ProcessReport } from './core/process-report.ts'
import { createDefaultPolicy } from './default-policy.ts'
import { Definitions } from './definitions.ts'
import { ProcessUnavailableError } from './errors.ts'
import type { HostContext } from './host-context.ts'
import type { ProcessHostDeps } from './host-deps.ts'
import { Manager } from './manager.ts'
import { type Move, Operations } from './operations.ts'
import { PeerNetwork } from './peer-network.ts'
import type { PipeSpec, ProcessSpec } from './process-spec.ts'
import { startProgram } from './program/start-program.ts'
import { LocalReplicas } from './replica/local-replicas.ts'

export interface ProcessHostInit {
  /** How long a replica may be silent or failed before it is replaced. @default 15_000 */
  readonly replaceAfterMs?: number
  /** The most replicas that this node runs, whatever the table says. @default 32 */
  readonly replicasMax?: number
}

/**
 * A node's access to all processes, wherever they run. Methods that take a name fail with
 * `ERR_PROCESS_NOT_FOUND` if this node's copy of the table lacks it.
 */
export interface ProcessHost extends Startable {
  /** Starts a process, and resolves when three replicas run it. After a failure it is removed. */
  run(spec: ProcessSpec, options?: AbortOptions): Promise<ProcessReport>
  /** Asks the replicas of all processes how they are. */
  list(): Promise<ProcessReport[]>
  /**
   * Connects to a process's listening socket. The stream outlives any replica, but not this host.
   */
  connect(name: string): Duplex
  /** Uses a process's standard streams, one client at a time. Resolves with its exit, if any. */
  attach(name: string, options: AttachOptions): Promise<ProcessExit | undefined>
  /** Reads the last 256 KiB of its standard output and error. */
  logs(name: string, options: LogsOptions): Promise<void>
  /** Sends its unread and further standard output to another process, each byte once. */
  pipe(name: string, spec: PipeSpec, options?: AbortOptions): Promise<void>
  /** Replaces one replica while the process runs. Aborting does not stop the move. */
  move(name: string, move: Move, options?: AbortOptions): Promise<ProcessReport>
  /** Changes `computeMsMax`. All replicas continue from their snapshot and log. */
  setComputeLimit(name: string, computeMsMax: number, options?: AbortOptions): Promise<void>
  /** Ends a process, and deletes its memory and files. */
  kill(name: string, options?: AbortOptions): Promise<void>
  /** Returns the status of this node's replica of the process with that id, if it has one. */
  replicaOf(id: string): ReplicaStatus | undefined
}

/**
 * Creates a host. Each node of a network runs one.
 * @throws {RangeError} if a value of `init` or the transport's message size is out of range
 */
export function createProcessHost(
  deps: Defaulted<ProcessHostDeps>,
  init: ProcessHostInit = {},
): ProcessHost {
  checkFactory(
    'createProcessHost',
    [deps, { transport: 'object', table: 'object', storage: 'object' }],
    [init, { replaceAfterMs: 'number?', replicasMax: 'number?' }],
  )
  const { replaceAfterMs = 15_000, replicasMax = REPLICAS_PER_NODE_MAX } = init
  checkRange('transport.messageBytesMax', deps.transport.messageBytesMax, [2 ** 16, 2 ** 32])
  checkRange('replaceAfterMs', replaceAfterMs, [1, 2 ** 32])
  checkRange('replicasMax', replicasMax, [0, REPLICAS_PER_NODE_MAX])
  const stopped = new AbortController()
  const context = contextOf(withClockAndRandom(deps), stopped.signal)
  const { definitions, network, table, signal } = context
  const gateway = new Gateway(context)
  const replicas = new LocalReplicas({ ...context, gateway }, replicasMax)
  const manager = new Manager(context, replaceAfterMs)
  const operations = new Operations(context, manager)
  let managing: Promise<void> | undefined

  const receive = (from: NodeId, id: string, message: Message): void => {
    if (message.type !== 'propose' && message.type !== 'sync') gateway.receive(from, id, message)
    else replicas.running.get(id)?.receive(from, message)
  }
  const respond = async (from: NodeId, id: string, request: Request): Promise<Uint8Array> => {
    const [definition, image] = [definitions.get(id), operations.images.get(id)]
    const isForImage = request.type === 'blob' && request.name === definition?.image
    if (image && isForImage && nodesOf(definition).includes(from)) {
      return image.subarray(request.offset, request.offset + network.payloadBytesMax)
    }
    const replica = replicas.running.get(id)
    if (replica === undefined) throw new ProcessUnavailableError('it has no such replica')
    return await replica.respond(from, request)
  }
  const follow = (): void => {
    definitions.refresh()
    void replicas.reconcile()
  }
  const stop = async (): Promise<void> => {
    stopped.abort(new ProcessUnavailableError('this host has stopped'))
    await Promise.all([managing, replicas.reconcile()])
  }
  return {
    start: async (options) => {
      givenOptions('start', options, ABORT_OPTIONS).signal?.throwIfAborted()
      signal.throwIfAborted()
      if (managing) return
      network.listen({ receive, respond }, signal)
      table.watch(follow, signal)
      follow()
      managing = manager.run()
    },
    stop,
    [Symbol.asyncDispose]: stop,
    ...commandsOf({ context, gateway, manager, operations }),
    replicaOf: (id) => replicas.running.get(id)?.status(),
  }
}

/** Returns the methods that act on processes. Each checks its arguments, and that the host runs. */
function commandsOf({
  context,
  gateway,
  manager,
  operations,
}: {
  readonly context: HostContext
  readonly gateway: Gateway
  readonly manager: Manager
  readonly operations: Operations
}): Omit<ProcessHost, keyof Startable | 'replicaOf'> {
  const { definitions } = context
  const checked = <Options extends AbortOptions>(
    method: string,
    name: string,
    given: Options | undefined,
    shape: Shape<Options>,
  ): Options => {
    checkType('name', name, 'string')
    const options = givenOptions(method, given, shape)
    options.signal?.throwIfAborted()
    context.signal.throwIfAborted()
    return options
  }
  const output = { ...ABORT_OPTIONS, output: 'function' } as const
  return {
    run: async (spec, options) => {
      checkType('spec', spec, 'object')
      return await operations.run(spec, checked('run', spec.name, options, ABORT_OPTIONS))
    },
    list: async () => {
      context.signal.throwIfAborted()
      return await Promise.all(definitions.all.map((one) => manager.inspect(one)))
    },
    connect: (name) => {
      checkType('name', name, 'string')
      return new Connection(gateway, definitions.named(name))
    },
    attach: async (name, given) => {
      const options = checked('attach', name, given, { ...output, input: 'any', atEnd: 'string?' })
      return await new Attachment(gateway, definitions.named(name), options).run()
    },
    logs: async (name, given) =>
      await readLogs(
        context,
        name,
        checked('logs', name, given, { ...output, follows: 'boolean?' }),
      ),
    pipe: async (name, spec, options) => {
      checkReleasedOptions('a pipe', spec, { to: 'string', closes: 'boolean?' })
      await operations.pipe(name, spec, checked('pipe', name, options, ABORT_OPTIONS))
    },
    move: async (name, move, options) => {
      checkReleasedOptions('a move', move, { from: 'string', to: 'string?' })
      return await operations.move(name, move, checked('move', name, options, ABORT_OPTIONS))
    },
    setComputeLimit: async (name, ms, options) =>
      await operations.setComputeLimit(
        name,
        ms,
        checked('setComputeLimit', name, options, ABORT_OPTIONS),
      ),
    kill: async (name, options) =>
      await operations.kill(name, checked('kill', name, options, ABORT_OPTIONS)),
  }
}

function contextOf(deps: ProcessHostDeps, signal: AbortSignal): HostContext {
  const { clock, transport, table, logger = { log: () => {} } } = deps
  return {
    startProgram,
    nextTurn: (callback) => setImmediate(callback),
    ...deps,
    logger,
    signal,
    self: transport.self,
    policy: { ...createDefaultPolicy(transport, clock), ...deps.policy },
    network: new PeerNetwork({ clock, logger, transport }),
    definitions: new Definitions(table),
  }
}
