/**
 * Runs the component on one node, with a real identity, shared state and leases. VMs and the LAN
 * are records in memory, and time passes only when a test advances it.
 */
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import {
  type Actor,
  type KnownOffer,
  type NewEvent,
  NotReadyError,
  type OptionsOf,
  UsageError,
} from '@mycelium/component'
import { SecretStore, type SharedSecret } from '@mycelium/component/records'
import { createMembership, createSigner, type Membership, nodeIdOf } from '@mycelium/identity'
import { createMemoryStore } from '@mycelium/identity/testing'
import type { Clock, FencingLease, NodeId } from '@mycelium/interface'
import { createSystemClock } from '@mycelium/interface/system'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { LAN_COMMANDS } from '@mycelium/lan'
import { createPrimary, foundGroup, type Primary } from '@mycelium/spores'
import { VM_COMMANDS } from '@mycelium/vms'
import { afterAll, beforeAll, expect, onTestFinished, vi } from 'vitest'
import {
  type Commands,
  PROJECT_COMMANDS,
  PROJECTS_PREFIX,
  type ProjectSettings,
  type ProjectView,
  type Result,
} from '../../src/component/commands.ts'
import type { Lan, ProjectsDeps, Vm } from '../../src/component/context.ts'
import type { DaemonMessage } from '../../src/component/messages.ts'
import { createProjects } from '../../src/component/running.ts'
import type { ProjectsConfig } from '../../src/component/settings.ts'
import type { ProjectsOfNode } from '../../src/component/handlers/project-disks.ts'
import type { ProjectSource } from '../../src/core/model/project-source.ts'
import { sourceOf } from '../engine/engine-kit.ts'
import { ManualClock } from '../manual-clock.ts'
import { FakeVmDisks } from './fake-vm-disks.ts'
import { FakeVmSystems } from './fake-vm-systems.ts'
import { StandInEngine } from './fake-engine.ts'

export const OTHER: NodeId = nodeIdOf(createSigner(randomBytes(32)).publicKey)
export const SHOP: ProjectSource = sourceOf({ db: {}, web: {} })
export const name = SHOP.name

const logger = { log: (): void => {} }
const BELOW = { ...VM_COMMANDS, ...LAN_COMMANDS }
let shared: { readonly membership: Membership; readonly primary: Primary; readonly folder: string }

/** Starts the shared state for the tests of one file. */
export function useSharedState(): void {
  beforeAll(async () => {
    const membership = await createMembership({ store: createMemoryStore() })
    await membership.createNetwork({ name: 'garden' })
    const folder = await mkdtemp(join(tmpdir(), 'projects-'))
    await foundGroup({}, { folder, self: membership.node })
    const clock: Clock = createSystemClock()
    const transport = () => createMemoryTransports({ clock }, [membership.node]).transports[0]!
    const transports = { raft: transport(), primary: transport(), leases: transport() }
    const policy = { refusal: () => undefined, membersRefusal: () => undefined }
    const primary = createPrimary({ clock, logger, policy, transports }, { folder })
    shared = { membership, primary, folder }
    await primary.start()
    await primary.ready()
  })
  afterAll(async () => {
    await shared.primary.stop()
    await shared.membership[Symbol.asyncDispose]()
    await rm(shared.folder, { recursive: true })
  })
}

export class ProjectsKit {
  readonly self = shared.membership.node
  readonly state = shared.primary.state
  readonly clock = new ManualClock()
  readonly lan: Lan = { vms: [] }
  /** Overrides for the VM record of a new guest. */
  newGuest: Partial<Vm> = {}
  vm: Vm | undefined
  engine!: StandInEngine
  isEngineReached = true
  /** Opens a connection to the guest's engine. */
  connect = (): Promise<Duplex> => this.engine.connect()
  /** The certificate that the guest names on its console. @default that of its engine */
  namedCertificate: string | undefined
  /** What the guest has printed before its certificate. */
  readonly consoleLines: string[] = []
  lacks: string[] = []
  /** The warnings of `vm.plan` about memory that other programs use. */
  crowded: string[] | undefined
  peers = [{ peer: OTHER }]
  offers: KnownOffer[] = []
  /** If true, the directory also has what the component itself offers. */
  seesOwnOffers = false
  /** The messages of the events about troubles that the component has recorded. */
  readonly history: string[] = []
  /** Overrides what the membership says of this node and its network. */
  network: { isAuthority?: boolean; authorities?: NodeId[] } = {}
  /** Runs before a command of the layer below, which it may delay or fail. */
  readonly before: Partial<Record<keyof typeof BELOW, () => unknown>> = {}
  /** The commands that changed a VM or the LAN. */
  readonly changes: string[] = []
  /** The progress lines that commands have reported. */
  readonly lines: string[] = []
  readonly messages: (DaemonMessage | string)[] = []
  /** The events about changes, each as `TYPE: MESSAGE`, by their occurrence. */
  readonly events = new Map<unknown, string>()
  /** The messages that the caller sends to a command. */
  readonly answers: unknown[] = []
  readonly vmDisks: FakeVmDisks = new FakeVmDisks(this)
  readonly vmSystems = new FakeVmSystems()
  readonly deps: ProjectsDeps
  readonly component: ReturnType<typeof createProjects>
  readonly disks: ProjectsOfNode['projectDisks']
  /** Runs before and after each write to the shared state. It may fail the write. */
  onWrite = (): unknown => undefined
  readonly #locks: FencingLease[] = []
  #ended = new AbortController()
  readonly #commands: Promise<unknown>[] = []

  /** @param more - further members of the node's context */
  constructor(config: Partial<ProjectsConfig> = {}, more: Partial<ProjectsDeps> = {}) {
    this.deps = { ...this.#deps(), ...more }
    const usual = { updateChecks: false, followSeconds: 300, probeSeconds: 35, serialDevices: [] }
    this.component = createProjects(this.deps, { ...usual, ...config })
    this.disks = (this.component.provides as ProjectsOfNode).projectDisks
    onTestFinished(() => this.close())
  }

  /** Stops the component and deletes its records. It also happens when the test ends. */
  async close(): Promise<void> {
    this.#ended.abort()
    await Promise.allSettled(this.#commands)
    await this.component[Symbol.asyncDispose]?.()
    ;(this.engine as StandInEngine | undefined)?.close()
    const success = [PROJECTS_PREFIX, 'placement/updates/'].map(
      (prefix) => ({ type: 'delete', range: { prefix } }) as const,
    )
    await this.state.transact({ compare: [], success })
  }

  /** Checks input and result by the command's schemas, as a daemon does. */
  run<Name extends keyof Commands>(
    command: Name,
    input: OptionsOf<Commands[Name]>,
    actor?: Actor,
  ): Promise<Result<Name>> {
    const conversation = {
      send: (message: DaemonMessage | Uint8Array): Promise<void> => {
        if (message instanceof Uint8Array) this.messages.push(Buffer.from(message).toString())
        else if (message.type === 'progress') this.lines.push(message.line)
        else this.messages.push(message)
        return Promise.resolve()
      },
      receive: () => Promise.resolve(this.answers.shift() ?? { type: 'end' }),
    }
    const spec = PROJECT_COMMANDS[command]
    const handler = this.component.handlers[command] as (...args: unknown[]) => Promise<unknown>
    const done = handler(spec.input.parse(input), {
      conversation,
      actor,
      signal: this.#ended.signal,
    }).then((result) => spec.output.parse(result) as Result<Name>)
    this.#commands.push(done.catch(() => {}))
    return done
  }

  /** The options with which {@link killCommands} also ends a call of `disks`. */
  get options(): { readonly signal: AbortSignal } {
    return { signal: this.#ended.signal }
  }

  /** Ends the running commands at once, as a power failure of their machine does. */
  killCommands(): void {
    this.#ended.abort(new Error('killed'))
    this.#ended = new AbortController()
  }

  plan(source = SHOP, wishes: ProjectSettings = {}): Promise<Result<'project.plan'>> {
    return this.run('project.plan', { name, source: source as never, wishes })
  }

  deploy(source = SHOP, wishes: ProjectSettings = {}): Promise<Result<'project.deploy'>> {
    return this.run('project.deploy', { name, source: source as never, wishes })
  }

  async view(): Promise<ProjectView> {
    return (await this.run('project.list', { name })).projects[0]!
  }

  /** Ends the leases of the running work, as if they had not been renewed in time. */
  async loseLock(): Promise<void> {
    await Promise.allSettled(this.#locks.splice(0).map((lock) => lock.release()))
  }

  /** Makes `OTHER` a full node, and seals a secret for it by its declaration, as a daemon does. */
  async addFullNode(secret: SharedSecret): Promise<void> {
    this.network = { authorities: [this.self, OTHER] }
    const { deps } = this
    const store = new SecretStore(deps, secret)
    const sealed = (entry: object) => secret.share(deps, entry, secret.dueHoldersOf(deps, entry))
    for (const { key } of await store.list({})) await store.change(key, sealed, {})
  }

  changeVm(change: Partial<Vm>): void {
    this.vm = { ...this.vm!, ...change }
  }

  /** Lets one timer after the other fire until `check` passes. */
  async until(check: () => unknown): Promise<void> {
    const attempt = async (): Promise<void> => {
      try {
        await check()
      } catch (error) {
        this.clock.skipToNextTimer()
        throw error
      }
    }
    await vi.waitFor(attempt, { interval: 1, timeout: 100_000 })
  }

  async untilSaid(line: string): Promise<void> {
    await this.until(() => expect(this.lines).toContain(line))
  }

  /** Lets time pass until a command ends, and calls `meanwhile` after each timer. */
  async finish<Answer>(command: Promise<Answer>, meanwhile = (): void => {}): Promise<Answer> {
    let isSettled = false
    void Promise.allSettled([command]).then(() => (isSettled = true))
    await this.until(() => {
      meanwhile()
      expect(isSettled).toBe(true)
    })
    return await command
  }

  /** Returns the id of a node that has been revoked. */
  async revokedNode(reason: 'removed' | 'compromised' = 'removed'): Promise<NodeId> {
    const node = nodeIdOf(createSigner(randomBytes(32)).publicKey)
    await shared.membership.revoke({ node }, reason)
    return node
  }

  #offers(): KnownOffer[] {
    const own = this.seesOwnOffers ? (this.component.offers?.() ?? []) : []
    const origin = { node: this.self, endpoints: [], isReached: true }
    return [...this.offers, ...own.map((one) => ({ ...one, ...origin }))]
  }

  #deps(): ProjectsDeps {
    const { membership, primary } = shared
    const seed = membership.nodePrivateKey().subarray(0, 32)
    const status = (): object => ({ network: { ...membership.status().network, ...this.network } })
    const addEventListener = membership.addEventListener.bind(membership)
    const peers = (): object[] => this.peers
    const leases: Pick<Primary['leases'], 'acquire' | 'read'> = {
      read: (...args) => primary.leases.read(...args),
      acquire: async (...args) => {
        const lock = await primary.leases.acquire(...args)
        this.#locks.push(lock)
        return lock
      },
    }
    const transact: Primary['state']['transact'] = async (...args) => {
      await this.onWrite()
      const result = await primary.state.transact(...args)
      await this.onWrite()
      return result
    }
    const state = new Proxy(primary.state, {
      get: (real, key: keyof Primary['state']) => {
        const member: unknown = key === 'transact' ? transact : real[key]
        return typeof member === 'function' ? (member.bind(real) as unknown) : member
      },
    })
    const deps = {
      ...{ clock: this.clock, logger, seed, signer: createSigner(seed) },
      ...{ state, leases, network: membership.status().network?.id },
      membership: { node: membership.node, state: membership.state, status, addEventListener },
      fabric: Object.defineProperty({ nodeId: membership.node }, 'peers', { get: peers }),
      directory: {
        node: () => ({}),
        offersOf: (wanted: string) => this.#offers().filter((one) => one.service === wanted),
      },
      vmDisks: this.vmDisks,
      vmSystems: this.vmSystems,
      history: {
        record: ({ type, message, occurrence }: NewEvent) =>
          occurrence
            ? this.events.set(occurrence, `${type}: ${message}`)
            : this.history.push(message),
      },
      members: () => [{ node: this.self, labels: ['ssd'] }],
      askState: (ask: () => unknown) => ask(),
      connectVm: () =>
        this.isEngineReached ? this.connect() : Promise.reject(new NotReadyError('no route')),
      call: async (command: keyof typeof BELOW, input: object): Promise<unknown> => {
        const checked = BELOW[command].input.parse(input) as Record<string, unknown>
        await this.before[command]?.()
        return this.#answer(command, checked)
      },
    }
    return deps as unknown as ProjectsDeps
  }

  #answer(command: keyof typeof BELOW, input: Record<string, unknown>): unknown {
    if (command === 'house.list') return this.lan
    if (command === 'vm.plan') {
      const { crowded } = this
      return { hosts: [this.self, OTHER], lacks: [...this.lacks], crowded, warnings: crowded }
    }
    if (command === 'vm.console') {
      const named = this.namedCertificate ?? this.engine.fingerprint
      return { lines: [...this.consoleLines, `guest: engine certificate sha256 ${named}`] }
    }
    if (command === 'vm.show') {
      if (this.vm === undefined) throw new UsageError('there is no such VM')
      const hostMemory = { hosts: [], message: '690 MiB used, 2253 MiB reserved on ann' }
      const cost = { day: { ms: 86_400_000, sentBytes: 2 ** 30, cpuMs: 5_000 } }
      return { vm: { ...this.vm, ...(input['withUsage'] === true && { hostMemory, cost }) } }
    }
    this.changes.push(command)
    if (command === 'vm.create') this.createGuest(input)
    if (input['connect'] === true) this.changeVm({ isIsolated: undefined })
    if (command === 'vm.delete') this.vm = undefined
    if (command === 'vm.start') this.changeVm({ state: 'running' })
    if (command === 'vm.stop') this.changeVm({ state: 'stopped' })
    if (command === 'vm.change' || command === 'vm.protect') this.changeVm(input)
    if (command === 'house.route')
      this.lan.routes = ([input] as NonNullable<Lan['routes']>).filter(({ names }) => names[0])
    if (command === 'house.unpublish') this.lan.vms = []
    if (command === 'house.publish') {
      const host = input['isShared'] ? 'shared.local' : 'shop.local'
      const published = { vm: name, host, ports: input['ports'], urls: [], names: [], standbys: [] }
      Object.assign(published, { outgoing: input['outgoing'] })
      this.lan.vms = [published as unknown as Lan['vms'][number]]
      return published
    }
    return { vm: this.vm, isRestarted: input['renewSystem'] }
  }

  /** Creates the VM, with an empty engine. */
  createGuest({ bootFiles, ...input }: Record<string, unknown>): void {
    ;(this.engine as StandInEngine | undefined)?.close()
    this.engine = new StandInEngine((bootFiles as Record<string, string>)['ca.pem']!)
    this.vm = VM_COMMANDS['vm.create'].output.shape.vm.parse({
      ...input,
      ...{ state: 'running', node: this.self, hosts: [this.self, OTHER], protectedBy: [OTHER] },
      ...{ isProtected: true, accelerator: 'tcg', epoch: '1', message: 'protected' },
      ...this.newGuest,
    })
  }
}

/** Returns a kit with {@link SHOP} or another source deployed, and its recordings cleared. */
export async function deployed(source = SHOP, wishes: ProjectSettings = {}): Promise<ProjectsKit> {
  const kit = new ProjectsKit()
  await kit.deploy(source, wishes)
  kit.changes.length = kit.lines.length = 0
  return kit
}
