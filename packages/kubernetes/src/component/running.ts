import { join } from 'node:path'
import {
  ConflictError,
  type Handlers,
  NotReadyError,
  readStateFile,
  type RunningComponent,
  writeStateFile,
} from '@mycelium/component'
import { renderYaml } from '@mycelium/component/yaml'
import { Serial } from '@mycelium/interface/serial'
import { within } from '@mycelium/interface/system'
import { addressOf, admissionsAt, refusalToLeave, type Roster } from '../core/roster.ts'
import { API_URL, jsonOf, kubeconfigOf } from '../core/setup.ts'
import { type Commands, ENABLED_FILE, type Input, type Status } from './commands.ts'
import type { Context, Enabled } from './context.ts'
import { PeerRpc } from './peer-rpc.ts'
import { checkHost, clearHost, findPrograms, nameOfHost } from './host.ts'
import { checkK3sFiles } from './k3s-files.ts'
import { RunningMachine } from './reconciler/machine.ts'
import { RosterStore } from './store.ts'
import { Server } from './server.ts'
import { supervisorPaths } from './supervisor-wire.ts'

/** A machine that is cut off tells how it is all the same. */
const ROSTER_MS_MAX = 1_000
const LOOPBACK = new Set(['127.0.0.1', 'localhost'])

export function createKubernetes(context: Context): RunningComponent<Commands> {
  return new KubernetesPart(context)
}

class KubernetesPart implements RunningComponent<Commands> {
  readonly handlers: Handlers<Commands> = {
    'kubernetes.enable': (input, { signal = this.#stopped.signal }) =>
      this.#change(signal, () => this.#enable(input, signal)),
    'kubernetes.admit': ({ node }, { signal = this.#stopped.signal }) =>
      this.#change(signal, () => this.#admit(node, signal)),
    'kubernetes.disable': (input, { signal = this.#stopped.signal }) =>
      this.#change(signal, () => this.#disable(input, signal)),
    'kubernetes.status': (_, { signal = this.#stopped.signal }) => this.#status(signal),
    'kubernetes.kubeconfig': (input, { signal = this.#stopped.signal }) =>
      this.#context.askState(() => this.#kubeconfig(input, signal)),
  }
  readonly #context: Context
  readonly #roster: RosterStore
  readonly #desk: PeerRpc
  readonly #file: string
  readonly #serial = new Serial()
  readonly #stopped = new AbortController()
  #enabled: Enabled | undefined
  #machine: RunningMachine | undefined

  constructor(context: Context) {
    this.#context = context
    this.#roster = new RosterStore(context)
    this.#desk = new PeerRpc(context, this.#roster)
    this.#file = join(context.folder, ENABLED_FILE)
  }

  async start(): Promise<void> {
    const bytes = await readStateFile(this.#file)
    const enabled = bytes && (JSON.parse(Buffer.from(bytes).toString()) as Enabled)
    // With a new key it is another member, which has no place in the cluster yet.
    if (enabled?.node === this.#context.membership.node) this.#begin(enabled)
  }

  isBusy(): boolean {
    return this.#enabled !== undefined
  }

  async irreplaceable(): Promise<readonly string[]> {
    return this.#enabled ? [`the machine ${this.#enabled.name} of Kubernetes`] : []
  }

  offers() {
    return this.#machine?.offers ?? []
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new NotReadyError('the node stops'))
    await this.#machine?.stop()
    await this.#roster[Symbol.asyncDispose]()
  }

  #begin(machine: Enabled): void {
    const [context, roster, desk] = [this.#context, this.#roster, this.#desk]
    this.#enabled = machine
    this.#machine = new RunningMachine({ context, roster, desk, machine })
  }

  async #change(signal: AbortSignal, work: () => Promise<void>): Promise<Status> {
    await this.#serial.run(() => this.#context.askState(work))
    return await this.#status(signal)
  }

  async #enable(input: Input<'kubernetes.enable'>, signal: AbortSignal): Promise<void> {
    const { node } = this.#context.membership
    const { binaries, isExposed, name = this.#enabled?.name ?? nameOfHost() } = input
    const role = this.#isFullNode() && !input.isAgent ? 'server' : 'agent'
    if (isExposed && role === 'agent') throw new ConflictError('only a server has an API to expose')
    if (this.#enabled) {
      const was = this.#enabled
      if (was.name !== name || was.role !== role || was.binaries !== binaries) {
        const how = `as the ${was.role} ${was.name}, on ${was.binaries ?? 'K3s'}`
        throw new ConflictError(`it is enabled ${how}: mycelium kubernetes disable first`)
      }
      await writeStateFile(this.#file, jsonOf({ ...was, isExposed }))
      this.#enabled = { ...was, isExposed }
      await this.#machine?.expose(isExposed)
      return
    }
    findPrograms(role, binaries)
    await checkHost()
    if (binaries === undefined) checkK3sFiles(this.#context.network)
    const distribution = binaries === undefined ? 'k3s' : 'stock'
    const { index = 0 } = this.#isFullNode()
      ? { index: await this.#desk.enter({ node, name, role, distribution }, signal) }
      : await this.#desk.ask({ type: 'join', name, distribution }, signal)
    const enabled = { node, name, role, index, binaries, isExposed } as const
    await writeStateFile(this.#file, jsonOf(enabled))
    this.#stopped.signal.throwIfAborted()
    this.#begin(enabled)
  }

  async #admit(node: string, signal: AbortSignal): Promise<void> {
    if (!this.#isFullNode()) throw new ConflictError('only a full node admits')
    await this.#desk.admit(node, signal)
  }

  /** Whatever cuts it short, it can be repeated. */
  async #disable({ isErasing }: Input<'kubernetes.disable'>, signal: AbortSignal): Promise<void> {
    const { folder, membership, kubernetesStore } = this.#context
    const { node } = membership
    if (isErasing && !this.#isFullNode()) throw new ConflictError('only a full node erases')
    const roster = await this.#roster.read({ signal })
    const refusal = roster && refusalToLeave(roster, node, isErasing)
    if (refusal !== undefined) throw new ConflictError(refusal)
    if (this.#enabled) {
      await this.#machine?.remove()
      await clearHost(folder, this.#enabled.binaries)
      this.#enabled = this.#machine = undefined
    }
    if (isErasing) {
      await kubernetesStore.erase({ signal })
      await this.#roster.change(() => undefined, { signal })
    } else if (roster?.machines.some((one) => one.node === node)) {
      if (this.#isFullNode()) await this.#desk.strike(node, signal)
      else await this.#desk.ask({ type: 'leave' }, signal)
    }
  }

  async #kubeconfig({ server = API_URL }: Input<'kubernetes.kubeconfig'>, signal: AbortSignal) {
    const { side } = this.#machine ?? {}
    if (!(side instanceof Server)) {
      throw new NotReadyError('only a server of the cluster has the keys of its administrator', {
        fix: 'type this on one; mycelium kubernetes status lists them',
      })
    }
    if (!this.#enabled?.isExposed && !LOOPBACK.has(new URL(server).hostname)) {
      throw new NotReadyError('other computers do not reach the API of this server', {
        fix: 'repeat its mycelium kubernetes enable with --expose',
      })
    }
    const keys = await side.administrator(signal).catch((cause: NodeJS.ErrnoException) => {
      if (cause.code !== 'ENOENT') throw cause
      throw new NotReadyError('K3s has not made its keys yet', { fix: 'try again', cause })
    })
    return { kubeconfig: renderYaml(kubeconfigOf(server, keys.ca, keys)) }
  }

  async #status(signal: AbortSignal): Promise<Status> {
    const { fabric, folder } = this.#context
    const roster: Roster | undefined = await within(ROSTER_MS_MAX, signal, (signal) =>
      this.#roster.read({ signal }),
    ).catch(() => this.#roster.known)
    const reached = new Set<string>([fabric.nodeId, ...fabric.peers.map(({ peer }) => peer)])
    const machines = (roster?.machines ?? []).map((machine) => {
      const { name, node, role } = machine
      const [isSelf, isReached] = [node === fabric.nodeId, reached.has(node)]
      return { name, node, role, address: addressOf(machine), isSelf, isReached }
    })
    const { state = 'disabled', troubles = [], programs = [] } = this.#machine ?? {}
    const { logs } = supervisorPaths(folder)
    const [distribution, admissions] = [roster?.distribution, admissionsAt(roster, Date.now())]
    return { state, troubles, distribution, machines, admissions, programs, logs }
  }

  #isFullNode(): boolean {
    return this.#context.membership.status().network?.isAuthority === true
  }
}
