/** Runs machines and pods as processes, each in a network namespace that ends with it. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import type { NodeId } from '@mycelium/interface'
import { NamespaceProcess } from '@mycelium/test-support/namespace-process'
import type { Machine as MachineFacts } from '../src/index.ts'
import type { Verbs } from './programs/host.ts'

const PROGRAM = fileURLToPath(new URL('programs/host.ts', import.meta.url))
const mayRun = spawnSync('unshare', ['--net', 'nft', 'list', 'ruleset']).status === 0
/** A suffix for the name of a skipped test, or an empty string if it can run. */
export const NOT_TRIED: string = mayRun ? '' : ' (not tried: needs root and nftables)'

/** A process of programs/host.ts in a network namespace. */
export class Host extends NamespaceProcess<Verbs> {
  /** @param namespace - the namespace to join, instead of a new one */
  constructor(namespace?: string, env?: object) {
    super({ program: PROGRAM, namespace, env })
  }

  /** Runs each line, split at its spaces, and resolves to what the last one printed. */
  async run(...lines: string[]): Promise<string> {
    let stdout = ''
    for (const line of lines) stdout = await this.execute(line.split(' '))
    return stdout
  }
}

export interface Pod {
  readonly name: string
  readonly host: Host
  readonly address: string
}

export interface ShimAnswer {
  readonly exitCode: number | null
  readonly code?: number
  readonly msg?: string
  readonly ips?: readonly { readonly address: string }[]
}

export class Machine {
  readonly #site: Site
  readonly facts: MachineFacts
  readonly pluginFolder: string
  readonly configFolder: string
  readonly folder: string
  /** The process that keeps the machine's namespace alive while no daemon runs. */
  readonly host: Host
  daemon!: Host

  constructor(site: Site, name: string, podRange: string, addresses: string[] = []) {
    this.#site = site
    this.facts = { node: name as NodeId, podRange, addresses }
    this.folder = join(site.folder, name)
    this.pluginFolder = `${this.folder}-bin`
    this.configFolder = `${this.folder}-net.d`
    this.host = site.host()
  }

  /** @param verb - what its new daemon does first */
  async start(
    env?: object,
    verb: 'start' | 'openInNode' | 'removeInNode' = 'start',
  ): Promise<void> {
    await this.host.run('ip link set lo up')
    this.daemon = this.#site.host(this.host.namespace, env)
    const { folder, pluginFolder, configFolder, facts } = this
    const init = { folder, pluginFolder, configFolder, clusterRange: '10.42.0.0/16' }
    await this.daemon.ask(verb, { ...init, self: facts.node }, join(this.#site.folder, 'links'))
  }

  /** Calls the shim as a container runtime would. */
  async shim(variables: Record<string, string>, config: object | string = {}): Promise<ShimAnswer> {
    const all = typeof config === 'string' ? {} : config
    const whole = { cniVersion: '1.0.0', name: 'mycelium', type: 'mycelium', ...all }
    const child = spawn(join(this.pluginFolder, whole.type), {
      env: { CNI_CONTAINERID: 'one', CNI_IFNAME: 'eth0', ...variables },
    })
    child.stdin
      .on('error', () => {})
      .end(typeof config === 'string' ? config : JSON.stringify(whole))
    const [printed] = await Promise.all([text(child.stdout), once(child, 'exit')])
    return { exitCode: child.exitCode, ...(JSON.parse(printed || '{}') as object) }
  }

  call(
    command: string,
    { name, host }: Omit<Pod, 'address'>,
    config?: object,
  ): Promise<ShimAnswer> {
    const args = `IgnoreUnknown=1;K8S_POD_NAMESPACE=shop;K8S_POD_NAME=${name}`
    const variables = { CNI_CONTAINERID: name, CNI_NETNS: host.namespace, CNI_ARGS: args }
    return this.shim({ CNI_COMMAND: command, ...variables }, config)
  }

  /** Adds a pod that listens on ports 80 and 81. */
  async addPod(name: string, config?: object): Promise<Pod> {
    const host = this.#site.host()
    await Promise.all([host.ask('listen', 80), host.ask('listen', 81)])
    const { ips, msg } = await this.call('ADD', { name, host }, config)
    const address = ips?.[0]?.address.replace('/32', '')
    if (address === undefined) throw new Error(msg)
    return { name, host, address }
  }
}

export class Site implements AsyncDisposable {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'cni-'))
  readonly #hosts: Host[] = []

  host(sandbox?: string, env?: object): Host {
    const host = new Host(sandbox, env)
    this.#hosts.push(host)
    return host
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#hosts.map((host) => host.end()))
    rmSync(this.folder, { recursive: true })
  }
}
