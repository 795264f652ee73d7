/** A replicated state machine as a libp2p service: its options, directory and lifecycle. */
import { join } from 'node:path'
import { readPrivateFile, replaceFile } from '@mycelium/disk'
import { checkRange, type AbortOptions, type NodeId } from '@mycelium/interface'
import { ABORT_OPTIONS, checkOptions, checkType } from '@mycelium/interface/arguments'
import { Serial } from '@mycelium/interface/serial'
import { withClockAndRandom } from '@mycelium/interface/system'
import {
  COMMAND_BYTES_MAX,
  MEMBERS_MAX,
  REFOUNDINGS_MAX,
  STATE_BYTES_MAX,
  VIEW_MS_DEFAULT,
  VIEW_MS_MAX,
} from '../constants.ts'
import type { Lineage, LogGenesis } from '../core/lineage.ts'
import { createPlatform } from '../create-consensus.ts'
import { foundLog } from '../documents.ts'
import { ConsensusClosedError } from '../errors.ts'
import { signerOf } from '../peer-arguments.ts'
import { Reporter } from '../reporter.ts'
import { makeOwnDirectoryPrivate, openVoteFolder } from '../vote-folder.ts'
import type { Files } from './founder.ts'
import { addressBookOf, protocolOf, selfOf, type HostComponents } from './host.ts'
import { jsonOf, parseFrozen } from './json.ts'
import { HostTransport } from './peer-transport.ts'
import type * as Api from './service-types.ts'
import { StateMachine } from './state-machine.ts'
import { StateReplica, type ReplicaEvent } from './state-replica.ts'

/**
 * Creates a service for `services` of `createLibp2p`: one member of a BFT replicated state machine.
 * Every member makes the same call at every start. The host needs an Ed25519 key, which must be
 * kept outside `directory`.
 *
 * `createLibp2p` rejects if the host is not among `members`, and with `ERR_CONSENSUS_FOLDER` if the
 * directory is in use, damaged, or of another group.
 *
 * @throws {TypeError | RangeError} an option is wrong
 */
export function consensus<State extends object, Command = unknown, Result = void>(
  init: Api.ConsensusServiceInit<State, Command, Result>,
): (components: HostComponents) => Api.ConsensusService<State, Command, Result> {
  checkOptions('consensus', init, {
    directory: 'string',
    members: 'array',
    initial: 'object|array',
    approve: 'function?',
    apply: 'function',
    name: 'string?',
    viewMs: 'number?',
    incremental: 'boolean?',
    refoundedAt: 'array?',
  })
  const [name, viewMs] = [init.name ?? 'default', init.viewMs ?? VIEW_MS_DEFAULT]
  const protocol = protocolOf('state-machine', name)
  const book = addressBookOf('members', init.members)
  checkRange('members.length', book.size, [1, MEMBERS_MAX])
  checkRange('viewMs', viewMs, [1, VIEW_MS_MAX])
  const { directory } = init
  checkRange('directory.length', directory.length, [1, Infinity])
  const machine = new StateMachine(init as Api.StateMachineInit<unknown, unknown, unknown>)
  const ends = endsOf(init.refoundedAt ?? [])
  const genesis = { founders: [...book.keys()], foundedAt: 0, data: machine.genesisData }
  return (host) => {
    const self = selfOf(host)
    if (!book.has(self)) {
      throw new RangeError(
        `members must include this host, ${self}: give it the same privateKey at every start`,
      )
    }
    const logs = [...ends, undefined].map((lastHeight, index): Log => {
      const suffix = ends
        .slice(0, index)
        .map((end) => `/after-${end}`)
        .join('')
      return {
        directory: directory + suffix,
        draft: foundLog({ ...genesis, name: name + suffix }),
        transport: new HostTransport(host, protocol + suffix, book),
        lastHeight,
      }
    })
    return new Service(host, { logs, machine, viewMs })
  }
}

function endsOf(refoundedAt: readonly (bigint | number)[]): bigint[] {
  checkRange('refoundedAt.length', refoundedAt.length, [0, REFOUNDINGS_MAX])
  return Array.from(refoundedAt, (height, index) => {
    checkType(`refoundedAt[${index}]`, height, 'bigint|number')
    checkRange(`refoundedAt[${index}]`, Number(height), [0, Number.MAX_SAFE_INTEGER])
    return BigInt(height)
  })
}

/** One log of a group, with votes and a protocol of its own. All but the last have ended. */
interface Log {
  readonly directory: string
  readonly draft: LogGenesis
  readonly transport: HostTransport
  readonly lastHeight: bigint | undefined
}

interface ServiceConfig {
  readonly logs: readonly Log[]
  readonly machine: StateMachine
  readonly viewMs: number
}

class Service<State, Command, Result>
  extends Reporter<Api.ConsensusServiceEvents<Command>>
  implements Api.ConsensusService<State, Command, Result>
{
  readonly #host: HostComponents
  readonly #config: ServiceConfig
  readonly #serial = new Serial()
  /** The latest run, which stays after a stop so that its state can be read. */
  #replica: StateReplica | undefined
  /** The resources of the present run. */
  #held: AsyncDisposableStack | undefined
  /** The frozen state before the first start. */
  #initial: unknown

  constructor(host: HostComponents, config: ServiceConfig) {
    super()
    this.#host = host
    this.#config = config
  }

  get state(): Readonly<State> {
    const state = this.#replica?.state.frozen
    return (state ?? (this.#initial ??= parseFrozen(this.#config.machine.initial))) as State
  }

  get status(): Api.ConsensusServiceStatus {
    const status = this.#replica?.status ?? { phase: 'stopped', height: 0n, unreachable: {} }
    const unreachable: Record<NodeId, string> = {
      ...status.unreachable,
      ...this.#config.logs.at(-1)?.transport.unreachable,
    }
    return { ...status, unreachable }
  }

  async start(options?: AbortOptions): Promise<void> {
    checkOptions('start', options, ABORT_OPTIONS)
    await this.#serial.run(async () => {
      options?.signal?.throwIfAborted()
      if (this.#held !== undefined) return
      this.#held = new AsyncDisposableStack()
      try {
        let replica: StateReplica | undefined
        for (const log of this.#config.logs) replica = await this.#run(this.#held, log, replica)
        this.#replica = replica
        for (const { transport } of this.#config.logs) await transport.start()
      } catch (error) {
        await this.#release()
        throw error
      }
    })
  }

  async stop(): Promise<void> {
    await this.#serial.run(() => this.#release())
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async ready(options?: AbortOptions): Promise<void> {
    checkOptions('ready', options, ABORT_OPTIONS)
    await this.#started().ready(options ?? {})
  }

  async submit(command: Command, options?: AbortOptions): Promise<Api.Receipt<Result>> {
    const json = jsonOf('command', command, COMMAND_BYTES_MAX)
    checkOptions('submit', options, ABORT_OPTIONS)
    return (await this.#started().submit(json, options ?? {})) as Api.Receipt<Result>
  }

  lineage(): Lineage {
    return this.#started().lineage()
  }

  async #run(held: AsyncDisposableStack, log: Log, previous?: StateReplica): Promise<StateReplica> {
    const { directory } = log
    await makeOwnDirectoryPrivate(directory)
    const votes = held.use(await openVoteFolder({ folder: directory }))
    const files: Files = {
      read: (name) => readPrivateFile(join(directory, name), 2 * STATE_BYTES_MAX),
      write: (name, bytes) => replaceFile(join(directory, name), bytes),
    }
    const signer = signerOf('privateKey', this.#host.privateKey)
    const transport = held.use(log.transport)
    const emit = log.lastHeight === undefined ? this.#emit : this.#emitOfEnded
    const deps = { signer, transport, votes, files, platform: createPlatform(), emit, previous }
    const replica = new StateReplica(
      { ...withClockAndRandom({}), ...deps },
      { ...this.#config, ...log },
    )
    held.defer(() => replica.stop())
    await replica.start()
    return replica
  }

  async #release(): Promise<void> {
    const held = this.#held
    this.#held = undefined
    await held?.disposeAsync()
  }

  #started(): StateReplica {
    if (this.#replica !== undefined) return this.#replica
    throw new ConsensusClosedError(undefined, 'the service is not started: start its host first')
  }

  /** The replica of the next log reports the failure of an ended one as its own. */
  readonly #emitOfEnded = (...event: ReplicaEvent): void => {
    if (event[0] !== 'error') this.#emit(...event)
  }

  readonly #emit = (...[type, detail]: ReplicaEvent): void => {
    // A failed member leaves, so that the others do not wait for it as their leader.
    if (type === 'error') this.stop().catch((error: Error) => this.emitOrWarn('error', error))
    if (type === 'change') this.emit(type, detail as Api.StateChange<Command>)
    else if (type === 'evidence') this.emit(type, detail)
    else this.emitOrWarn(type, detail)
  }
}
