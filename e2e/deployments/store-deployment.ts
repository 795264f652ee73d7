/** The members and clients of a store in containers, and what an operator does to them. */
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { expect, vi } from 'vitest'
import type { Container, Hosts } from './containers.ts'
import { type History, PATIENT } from './history.ts'
import type { Library, MemberInit, StoreVerbs } from './programs/store-process.ts'

const PROGRAM = join(import.meta.dirname, 'programs/store-process.ts')
/** The hosts of clients come after those of members. */
const FIRST_CLIENT_HOST = 20
/** A killed container frees its directory and port a moment after its parent has ended. */
const STILL_TAKEN = /^(?:ERR_SPORES_IN_USE|EADDRINUSE)$/

export type Stop = 'kill' | 'close'

export class StoreDeployment {
  readonly #hosts: Hosts
  readonly #history: History
  readonly #libraries: readonly Library[]
  readonly #members = new Map<number, Container<StoreVerbs>>()
  readonly #known = new Set<number>()
  readonly #clients: string[] = []
  #list: readonly number[] = []

  constructor(hosts: Hosts, history: History, libraries: readonly Library[]) {
    this.#hosts = hosts
    this.#history = history
    this.#libraries = libraries
  }

  async found(list: readonly number[]): Promise<void> {
    this.#list = list
    await Promise.all(list.map((host) => this.#start(host)))
    await this.settle()
  }

  /** Starts a client that is given the present members, and has to find later ones itself. */
  async addClient(): Promise<void> {
    const name = `client ${this.#clients.length}`
    const host = FIRST_CLIENT_HOST + this.#clients.push(name)
    const client = await this.#hosts.run<StoreVerbs>(PROGRAM, host)
    const token = (await this.#at(this.#list[0] ?? 0).ask('createToken')) ?? ''
    await client.ask('connect', this.#initOf(0).members, token)
    this.#history.add(name, 'spores', (call) => client.ask('call', 'spores', call))
  }

  /** Restarts a member, and waits for its `ready()`. */
  async restart(host: number, how: Stop | 'wipe'): Promise<void> {
    await this.#stop(host, how === 'wipe' ? 'kill' : how)
    if (how === 'wipe') await this.#hosts.wipe(host)
    await this.#start(host)
    await this.#untilReady(host)
  }

  /** Starts the new members, restarts `rolled` with the new list, and destroys those that left. */
  async change(list: readonly number[], rolled: readonly number[], how: Stop): Promise<void> {
    const former = this.#list
    this.#list = list
    const added = list.filter((host) => !former.includes(host))
    await Promise.all(added.map((host) => this.#start(host)))
    for (const host of rolled) await this.restart(host, how)
    for (const host of former.filter((one) => !list.includes(one))) {
      await this.#stop(host, 'kill')
      await this.#hosts.wipe(host)
    }
    await this.settle()
  }

  /** Kills a member, expects the others to serve without it, and starts it again. */
  async expectToleratedFailure(host: number): Promise<void> {
    await this.#stop(host, 'kill')
    await this.#history.untilWritten(this.#clients)
    await this.restart(host, 'kill')
  }

  async block(hosts: readonly number[], ms: number): Promise<void> {
    await Promise.all(hosts.map((host) => this.#at(host).ask('block', ms)))
    await this.settle()
  }

  /** Returns the code with which another container is refused the directory of a running member. */
  async openTwice(host: number, library: 'spores' | 'storage'): Promise<string | undefined> {
    const second = await this.#hosts.run<StoreVerbs>(PROGRAM)
    const init = this.#initOf(host)
    const ownStore = { directory: `${init.directory}-second`, storageDirectory: init.directory }
    const code = await second.ask('open', { ...init, ...(library === 'storage' && ownStore) })
    await second.kill()
    return code
  }

  /** Waits until all members are ready, and all libraries and clients write. */
  async settle(): Promise<void> {
    await Promise.all(this.#list.map((host) => this.#untilReady(host)))
    await this.#history.untilWritten(this.#clients)
    console.log(`${new Date().toJSON()} hosts ${this.#list.join(', ')} serve`)
  }

  #at(host: number): Container<StoreVerbs> {
    return this.#members.get(host) ?? expect.fail(`no member runs on host ${host}`)
  }

  #initOf(host: number): MemberInit {
    const addressOf = (one: number): string => `${this.#hosts.addressOf(one)}:7100`
    const [directory, libraries] = [this.#hosts.directoryOf(host), this.#libraries]
    return { address: addressOf(host), members: this.#list.map(addressOf), directory, libraries }
  }

  async #start(host: number): Promise<void> {
    const container = await this.#hosts.run<StoreVerbs>(PROGRAM, host)
    const code = await vi.waitFor(async () => {
      const refusal = await container.ask('open', this.#initOf(host))
      expect(refusal ?? '').not.toMatch(STILL_TAKEN)
      return refusal
    }, PATIENT)
    expect(code).toBeUndefined()
    this.#members.set(host, container)
    if (this.#known.has(host)) return
    this.#known.add(host)
    for (const library of this.#libraries) {
      this.#history.add(`member ${host}`, library, async (call) => {
        return await this.#members.get(host)?.ask('call', library, call)
      })
    }
  }

  async #stop(host: number, how: Stop): Promise<void> {
    const container = this.#members.get(host)
    this.#members.delete(host)
    if (how === 'close') await container?.ask('close')
    await container?.kill()
  }

  async #untilReady(host: number): Promise<void> {
    const late = setTimeout(PATIENT.timeout, 'late', { ref: false })
    if ((await Promise.race([this.#at(host).ask('ready'), late])) !== 'late') return
    const lines = [...this.#members].map(async ([at, one]) => `${at}: ${await one.ask('status')}`)
    expect.fail(`member ${host} is not ready\n${(await Promise.all(lines)).join('\n')}`)
  }
}
