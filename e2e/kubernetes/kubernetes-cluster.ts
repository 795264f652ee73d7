/** Sets up stock Kubernetes on three machines, two with control planes, as a user would. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { clientOf } from '@mycelium/component'
import { createWire, Formation } from '@mycelium/drills/testing'
import { KUBERNETES_COMMANDS } from '@mycelium/kubernetes/component'
import { STOCK_PROGRAMS } from '@mycelium/test-support/stock-programs'
import { makeImages } from './kubernetes-images.ts'
import { KubernetesMachine } from './kubernetes-machine.ts'

/** The timeout for a step: three times the one-minute target for the slowest. */
const STEP_MS_MAX = 180_000
const POLL_INTERVAL_MS = 500
const CTR = [
  'ctr',
  '--address',
  '/run/mycelium-containerd/containerd.sock',
  '--namespace',
  'k8s.io',
]

export const NODE_NAME = { name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }

type Three = readonly [KubernetesMachine, KubernetesMachine, KubernetesMachine]

export class Cluster {
  readonly folder: string
  readonly machines: Three
  /** A light node that is the gateway for VMs. It starts without Kubernetes. */
  readonly outsider: KubernetesMachine
  /** The server on which kubectl runs. */
  typedOn: KubernetesMachine
  readonly #signal: AbortSignal
  readonly #startedAt = performance.now()
  #images: string | undefined

  static async create(folder: string, signal: AbortSignal): Promise<Cluster> {
    return new Cluster((await createWire(4, signal)).places, folder, signal)
  }

  private constructor(
    [one, two, three, four]: Awaited<ReturnType<typeof createWire>>['places'],
    folder: string,
    signal: AbortSignal,
  ) {
    assert(one && two && three && four?.signalAll, 'there are no network namespaces')
    const make = (name: string, place: typeof one) =>
      new KubernetesMachine(name, place, folder, signal)
    this.machines = [make('one', one), make('two', two), make('three', three)]
    const args = ['--no-vms', '--gateway', '10.77.0.1/24']
    this.outsider = new KubernetesMachine('outsider', four, folder, signal, args)
    this.typedOn = this.machines[0]
    this.folder = folder
    this.#signal = signal
  }

  /**
   * Forms the cluster, runs `use`, tears it down, and exits, with code 1 if anything failed.
   * @param enabled - the machines that run Kubernetes from the start
   */
  async runAndExit(
    use: () => Promise<void>,
    enabled: readonly KubernetesMachine[] = this.machines,
  ): Promise<never> {
    try {
      await this.#form()
      if (enabled.length > 0) await this.enable(enabled)
      await use()
    } catch (error) {
      await this.#describe()
      console.error(error)
      process.exitCode = 1
    }
    await this.#takeDown()
    process.exit()
  }

  async #form(): Promise<void> {
    const { machines } = this
    for (const machine of [...machines, this.outsider]) await machine.boot()
    const nodes = machines.map(({ node }) => node)
    const progress = (line: string): void => this.say(line)
    await new Formation({ signal: this.#signal, progress }, { nodes, slack: 3 }).form()
    const { token } = await this.typedOn.node.command('token.create', { nodeType: 'rhizomorph' })
    await this.outsider.node.join(token)
    this.outsider.node.up()
  }

  /** Enables Kubernetes on members of the network, and waits until their Nodes are ready. */
  async enable(machines: readonly KubernetesMachine[]): Promise<void> {
    const images = (this.#images ??= makeImages(this.folder))
    const since = performance.now()
    for (const { name, node, binaries } of machines) {
      const role = name === 'three' ? ['--agent'] : []
      await node.type(['kubernetes', 'enable', '--binaries', binaries, ...role])
    }
    const kubeconfig = await this.typedOn.node.type(['kubernetes', 'kubeconfig'])
    writeFileSync(join(this.folder, 'kubeconfig'), kubeconfig, { mode: 0o600 })
    for (const machine of machines) {
      await this.until(`Kubernetes runs on ${machine.name}`, () => this.mustRun(machine), since)
      await this.importImages(machine, images)
    }
    const nodes = machines.map(({ name }) => `node/${name}`)
    const areReady = () => this.kubectl('wait --for=condition=Ready', ...nodes)
    await this.until('all Nodes are ready', areReady, since)
  }

  /** Gives a machine the images of an archive, as soon as its containerd runs. */
  async importImages(machine: KubernetesMachine, archive: string): Promise<void> {
    await this.until('', () => machine.run([...CTR, 'images', 'import', archive]))
  }

  status({ node }: KubernetesMachine) {
    const init = { paths: { socket: node.socket }, signal: this.#signal }
    return clientOf(KUBERNETES_COMMANDS)('kubernetes.status', {}, init)
  }

  async mustRun(machine: KubernetesMachine): Promise<void> {
    const { state, troubles } = await this.status(machine)
    assert.equal(state, 'running', troubles.join('; '))
  }

  /**
   * Runs kubectl.
   * @param more - arguments that contain spaces
   */
  kubectl(words: string, ...more: readonly string[]): Promise<string> {
    return this.typedOn.run([...this.#kubectl(), ...words.split(' '), ...more])
  }

  async apply(...items: readonly object[]): Promise<void> {
    const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
    await this.typedOn.run([...this.#kubectl(), 'apply', '--server-side', '-f', '-'], list)
  }

  /** Retries `look` until it does not throw, and prints the time elapsed since `since`. */
  async until<Result>(
    what: string,
    look: () => Promise<Result> | Result,
    since = performance.now(),
  ): Promise<Result> {
    for (; ; await setTimeout(POLL_INTERVAL_MS)) {
      try {
        const result = await look()
        if (what) this.say(`${what}: after ${((performance.now() - since) / 1e3).toFixed(1)} s`)
        return result
      } catch (cause) {
        const isLate = this.#signal.aborted || performance.now() - since > STEP_MS_MAX
        if (isLate) throw new Error(`waited in vain: ${what}`, { cause })
      }
    }
  }

  say(line: string): void {
    console.log(
      `${((performance.now() - this.#startedAt) / 1e3).toFixed(0).padStart(4)} s  ${line}`,
    )
  }

  async #describe(): Promise<void> {
    const looks = [
      ...this.machines.map(async (machine) => JSON.stringify(await this.status(machine))),
      this.kubectl('get nodes,pods,pvc,endomycete -A -o wide'),
      this.kubectl('get events -A --field-selector type=Warning'),
    ]
    for (const look of looks.map((one) => one.catch(String))) console.log(await look)
  }

  async #takeDown(): Promise<void> {
    const all = [...this.machines, this.outsider]
    await Promise.all(all.map(({ node }) => node.stopDaemon()))
    for (const { node } of all) await node.failMachine()
    for (let tries = 0; tries < 40; tries++) {
      if (all.filter((machine) => !machine.removeCgroups()).length === 0) return
      await setTimeout(POLL_INTERVAL_MS)
    }
    throw new Error('processes of pods have outlived their machines')
  }

  #kubectl(): string[] {
    const own = ['kubeconfig', 'cache-dir'].map((name) => `--${name}=${join(this.folder, name)}`)
    return [join(STOCK_PROGRAMS, 'kubectl'), ...own, '--request-timeout=30s']
  }
}
