/** A replicated state machine as a libp2p service: its options, directory and lifecycle. */
import { join } from 'node:path'
import { readPrivateFile, replaceFile } from '@mycelium/disk'
import { checkRange, type AbortOptions, type NodeId } from '@mycelium/interface'
import { ABORT_OPTIONS, checkOptions } from '@mycelium/interface/arguments'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import { Serial } from '@mycelium/interface/serial'
import { withClockAndRandom } from '@mycelium/interface/system'
import {
  COMMAND_BYTES_MAX,
  MEMBERS_MAX,
  STATE_BYTES_MAX,
  VIEW_MS_DEFAULT,
  VIEW_MS_MAX,
} from '../constants.ts'
import type { Lineage } from '../core/lineage.ts'
import { createPlatform } from '../create-consensus.ts'
import { foundLog } from '../documents.ts'
import { ConsensusClosedError } from '../errors.ts'
import { signerOf } from '../peer-arguments.ts'
import { Reporter } from '../reporter.ts'
import { openVoteFolder } from '../vote-folder.ts'
import type { Files } from './founder.ts'
import { addressBookOf, protocolOf, type HostComponents } from './host.ts'
import { jsonOf, parseFrozen } from './json.ts'
import { HostTransport } from './peer-transport.ts'
import type * as Api from './service-types.ts'
import { hashOfState, StateMachine } from './state-machine.ts'
import { StateReplica, type ReplicaEvent, type StateReplicaInit } from './state-replica.ts'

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
  })
  const [name, viewMs] = [init.name ?? 'default', init.viewMs ?? VIEW_MS_DEFAULT]
  const protocol = protocolOf('state-machine', name)
  const book = addressBookOf('members', init.members)
  checkRange('members.length', book.size, [1, MEMBERS_MAX])
  checkRange('viewMs', viewMs, [1, VIEW_MS_MAX])
  const { directory } = init
  checkRange('directory.length', directory.length, [1, Infinity])
  const machine = new StateMachine(init as Api.StateMachineInit<unknown, unknown, unknown>)
  const data = Buffer.from(hashOfState(machine.initial), 'hex')
  const draft = foundLog({ name, founders: [...book.keys()], foundedAt: 0, data })
  return (host) => {
    const transport = new HostTransport(host, protocol, book)
    if (!book.has(transport.self)) {
      throw new RangeError(
        `members must include this host, ${transport.self}: ` +
          'give it the same privateKey at every start',
      )
    }
    return new Service(host, transport, { directory, draft, machine, viewMs })
  }
}

interface ServiceConfig extends StateReplicaInit {
  readonly directory: string
}

class Service<State, Command, Result>
  extends Reporter<Api.ConsensusServiceEvents<Command>>
  implements Api.ConsensusService<State, Command, Result>
{
  readonly #host: HostComponents
  readonly #transport: HostTransport
  readonly #config: ServiceConfig
  readonly #serial = new Serial()
  /** The latest run, which stays after a stop so that its state can be read. */
  #replica: StateReplica | undefined
  /** The resources of the present run. */
  #held: AsyncDisposableStack | undefined
  #parsed: { readonly json: string; readonly state: State } | undefined

  constructor(host: HostComponents, transport: HostTransport, config: ServiceConfig) {
    super()
    this.#host = host
    this.#transport = transport
    this.#config = config
  }

  get state(): Readonly<State> {
    const json = this.#replica?.state ?? this.#config.machine.initial
    if (this.#parsed?.json !== json) this.#parsed = { json, state: parseFrozen(json) as State }
    return this.#parsed.state
  }

  get status(): Api.ConsensusServiceStatus {
    const status = this.#replica?.status ?? { phase: 'stopped', height: 0n, unreachable: {} }
    const unreachable: Record<NodeId, string> = {
      ...status.unreachable,
      ...this.#transport.unreachable,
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
        this.#replica = await this.#run(this.#held)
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

  async #run(held: AsyncDisposableStack): Promise<StateReplica> {
    const { directory } = this.#config
    const votes = held.use(await openVoteFolder({ folder: directory }))
    const files: Files = {
      read: (name) => readPrivateFile(join(directory, name), 2 * STATE_BYTES_MAX),
      write: (name, bytes) => replaceFile(join(directory, name), bytes),
    }
    const signer = signerOf('privateKey', this.#host.privateKey)
    const transport = held.use(this.#transport)
    const deps = { signer, transport, votes, files, platform: createPlatform(), emit: this.#emit }
    const replica = new StateReplica({ ...withClockAndRandom({}), ...deps }, this.#config)
    held.defer(() => replica.stop())
    await replica.start()
    await transport.start()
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

  readonly #emit = (...[type, detail]: ReplicaEvent): void => {
    // A failed member leaves, so that the others do not wait for it as their leader.
    if (type === 'error') this.stop().catch((error: Error) => this.emitOrWarn('error', error))
    if (type === 'change') this.emit(type, detail as Api.StateChange<Command>)
    else if (type === 'evidence') this.emit(type, detail)
    else this.emitOrWarn(type, detail)
  }
}
