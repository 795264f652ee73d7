/** Containers on one bridge. Each has its own PID namespace, and its host's network namespace. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { NamespaceProcess } from '@mycelium/test-support/namespace-process'
import { Namespace, whyNoShapedNetwork } from '@mycelium/test-support/shaped-network'

const why = whyNoShapedNetwork()
/** A suffix for the name of a skipped test, or an empty string if it can run. */
export const NO_CONTAINERS = why && ` (not tried: ${why})`

type Procedures = Record<string, (...args: never[]) => Promise<unknown>>

/** A process that runs a program in a container. Its calls reject when it has ended. */
export class Container<Verbs extends Procedures> {
  readonly #process: NamespaceProcess<Verbs>

  /** @param host - its network namespace, or `undefined` for a new one without links */
  constructor(program: string, host: Namespace | undefined) {
    const namespace = host && `/proc/${host.pid}/ns/net`
    this.#process = new NamespaceProcess({ program, namespace, hasOwnPids: true })
  }

  async ask<Verb extends keyof Verbs>(
    verb: Verb,
    ...args: Parameters<Verbs[Verb]>
  ): Promise<Awaited<ReturnType<Verbs[Verb]>>> {
    const ended = this.#process.exited.then(() => Promise.reject(new Error('the container ended')))
    return await Promise.race([this.#process.ask(verb, ...args), ended])
  }

  async kill(): Promise<void> {
    await this.#process.end('kill')
  }
}

/** Numbered hosts, which keep their address and directory while their containers come and go. */
export class Hosts implements AsyncDisposable {
  readonly #root: string
  readonly #hub: Namespace
  readonly #hosts = new Map<number, Promise<Namespace>>()
  readonly #containers: Pick<Container<Procedures>, 'kill'>[] = []

  private constructor(root: string, hub: Namespace) {
    this.#root = root
    this.#hub = hub
  }

  static async create(): Promise<Hosts> {
    const hub = await Namespace.create()
    hub.run('ip', ['link', 'add', 'hub', 'up', 'type', 'bridge'])
    return new Hosts(await mkdtemp(join(tmpdir(), 'mycelium-deploy-')), hub)
  }

  addressOf(host: number): string {
    return `10.92.0.${host + 1}`
  }

  directoryOf(host: number): string {
    return join(this.#root, String(host))
  }

  async wipe(host: number): Promise<void> {
    await rm(this.directoryOf(host), { recursive: true, maxRetries: 5 })
  }

  /** Starts a container on a host, or without one in a network namespace of its own. */
  async run<Verbs extends Procedures>(program: string, host?: number): Promise<Container<Verbs>> {
    if (host !== undefined && !this.#hosts.has(host)) this.#hosts.set(host, this.#plugIn(host))
    const container = new Container<Verbs>(program, await this.#hosts.get(host ?? -1))
    this.#containers.push(container)
    return container
  }

  async #plugIn(host: number): Promise<Namespace> {
    const namespace = await Namespace.create()
    const veth = ['type', 'veth', 'peer', 'name', 'eth0', 'netns', String(namespace.pid)]
    this.#hub.run('ip', ['link', 'add', `host${host}`, 'up', 'master', 'hub', ...veth])
    namespace.run('ip', ['address', 'add', `${this.addressOf(host)}/24`, 'dev', 'eth0'])
    namespace.run('ip', ['link', 'set', 'eth0', 'up'])
    return namespace
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#containers.map((container) => container.kill()))
    const namespaces = [this.#hub, ...(await Promise.all(this.#hosts.values()))]
    await Promise.all(namespaces.map((namespace) => namespace[Symbol.asyncDispose]()))
    await rm(this.#root, { recursive: true, maxRetries: 5 })
  }
}
