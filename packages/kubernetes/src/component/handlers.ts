/** The commands of Kubernetes in the daemon. */
import { ConflictError, type Handlers, NEEDS_FULL_NODE, NotReadyError } from '@mycelium/component'
import { renderYaml } from '@mycelium/component/yaml'
import { Serial } from '@mycelium/interface/serial'
import { refusalToLeave } from '../core/roster.ts'
import { API_URL, kubeconfigOf } from '../core/setup.ts'
import type { Commands, Input, Status } from './commands.ts'
import type { Context } from './context.ts'
import { describeCluster } from './describe.ts'
import { checkHost, findPrograms, nameOfHost } from './host.ts'
import { checkK3sFiles } from './k3s-files.ts'
import type { MachineManager } from './machine-manager.ts'
import { Server } from './server.ts'

const LOOPBACK = new Set(['127.0.0.1', 'localhost'])

/** Returns the handlers of the commands. Those that change something run one at a time. */
export function kubernetesHandlers(local: MachineManager): Handlers<Commands> {
  return new KubernetesCommands(local).handlers
}

class KubernetesCommands {
  readonly handlers: Handlers<Commands> = {
    'kubernetes.enable': (input, { signal = this.#local.stopped }) =>
      this.#change(signal, () => this.#enable(input, signal)),
    'kubernetes.admit': ({ node }, { signal = this.#local.stopped }) =>
      this.#change(signal, () => this.#admit(node, signal)),
    'kubernetes.disable': (input, { signal = this.#local.stopped }) =>
      this.#change(signal, () => this.#disable(input, signal)),
    'kubernetes.status': (_, { signal = this.#local.stopped }) =>
      describeCluster(this.#local, signal),
    'kubernetes.kubeconfig': (input, { signal = this.#local.stopped }) =>
      this.#context.askState(() => this.#kubeconfig(input, signal)),
  }
  readonly #context: Context
  readonly #local: MachineManager
  readonly #serial = new Serial()

  constructor(local: MachineManager) {
    this.#context = local.context
    this.#local = local
  }

  async #change(signal: AbortSignal, work: () => Promise<void>): Promise<Status> {
    await this.#serial.run(() => this.#context.askState(work))
    return await describeCluster(this.#local, signal)
  }

  async #enable(input: Input<'kubernetes.enable'>, signal: AbortSignal): Promise<void> {
    const { node } = this.#context.membership
    const { binaries, isExposed, name = this.#local.enabled?.name ?? nameOfHost() } = input
    const role = this.#isFullNode() && !input.isAgent ? 'server' : 'agent'
    if (isExposed && role === 'agent') throw new ConflictError('only a server has an API to expose')
    const was = this.#local.enabled
    if (was) {
      if (was.name !== name || was.role !== role || was.binaries !== binaries) {
        const how = `as the ${was.role} ${was.name}, on ${was.binaries ?? 'K3s'}`
        throw new ConflictError(`it is enabled ${how}: mycelium kubernetes disable first`)
      }
      await this.#local.expose({ ...was, isExposed })
      return
    }
    findPrograms(role, binaries)
    await checkHost()
    if (binaries === undefined) checkK3sFiles(this.#context.network)
    const distribution = binaries === undefined ? 'k3s' : 'stock'
    const { index = 0 } = this.#isFullNode()
      ? { index: await this.#local.peers.enter({ node, name, role, distribution }, signal) }
      : await this.#local.peers.ask({ type: 'join', name, distribution }, signal)
    await this.#local.enable({ node, name, role, index, binaries, isExposed })
  }

  async #admit(node: string, signal: AbortSignal): Promise<void> {
    if (!this.#isFullNode())
      throw new ConflictError('only a full node can admit agents', { remedy: NEEDS_FULL_NODE })
    await this.#local.peers.admit(node, signal)
  }

  /** Removes this machine from the cluster. It can be repeated after any interruption. */
  async #disable({ isErasing }: Input<'kubernetes.disable'>, signal: AbortSignal): Promise<void> {
    const { membership, kubernetesStore } = this.#context
    const { node } = membership
    if (isErasing && !this.#isFullNode())
      throw new ConflictError('only a full node can erase the cluster', { remedy: NEEDS_FULL_NODE })
    const roster = await this.#local.roster.read({ signal })
    const refusal = roster && refusalToLeave(roster, node, isErasing)
    if (refusal !== undefined) throw new ConflictError(refusal)
    await this.#local.disable()
    if (isErasing) {
      await kubernetesStore.erase({ signal })
      await this.#local.roster.change(() => undefined, { signal })
    } else if (roster?.machines.some((one) => one.node === node)) {
      if (this.#isFullNode()) await this.#local.peers.removeMachine(node, signal)
      else await this.#local.peers.ask({ type: 'leave' }, signal)
    }
  }

  async #kubeconfig({ server = API_URL }: Input<'kubernetes.kubeconfig'>, signal: AbortSignal) {
    const { nodeRole } = this.#local.machine ?? {}
    if (!(nodeRole instanceof Server)) {
      throw new NotReadyError("only a server of the cluster has the administrator's credentials", {
        fix: 'run this on a server; mycelium kubernetes status lists them',
      })
    }
    if (!this.#local.enabled?.isExposed && !LOOPBACK.has(new URL(server).hostname)) {
      throw new NotReadyError('other computers cannot reach the API of this server', {
        fix: 'repeat its mycelium kubernetes enable with --expose',
      })
    }
    const keys = await nodeRole.administrator(signal).catch((cause: NodeJS.ErrnoException) => {
      if (cause.code !== 'ENOENT') throw cause
      throw new NotReadyError('K3s has not made its keys yet', { fix: 'try again', cause })
    })
    return { kubeconfig: renderYaml(kubeconfigOf(server, keys.ca, keys)) }
  }

  #isFullNode(): boolean {
    return this.#context.membership.status().network?.isAuthority === true
  }
}
