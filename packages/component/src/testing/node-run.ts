/** One run of a node of a test network, from its start to its end. It replaces the daemon. */
import { join } from 'node:path'
import { type AuditSink, createSigner, type Membership } from '@mycelium/identity'
import type { Logger, Random } from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'
import type { Component } from '../contract/component.ts'
import type { NewEvent } from '../core/history.ts'
import { UsageError } from '../errors.ts'
import { checkNames } from '../host/check-names.ts'
import { checkedCommand } from '../host/checked-command.ts'
import { ComponentHost } from '../host/component-host.ts'
import { DirectoryGuard } from '../host/directory-guard.ts'
import { EventFeed } from '../host/event-feed.ts'
import { type Dispatcher, execute, type ExecuteOptions, screen } from '../host/execute.ts'
import { programOf } from '../host/keyed.ts'
import { RefusalAudit } from '../toolkit/refusal-audit.ts'
import type { MemberStatus } from '../commands/node-commands.ts'
import type { NodeContext } from '../contract/node-context.ts'
import type { WithProgram } from '../keys/node-services.ts'
import type { Paths } from '../machine/paths.ts'
import { ReconcileLoop } from '../toolkit/reconcile-loop.ts'
import type { CallAs } from '../commands/remote-caller.ts'
import type { Fault } from '../contract/running-component.ts'
import { failureOf } from './admin-socket.ts'
import { createLinksComponent } from './links-component.ts'
import type { Connection } from './memory-links.ts'
import { createStateComponent, type StateDeps } from './state-component.ts'
import type { TestComposition } from './test-composition.ts'
import type { TestNetworkInit } from './types.ts'

const VERSION = '0.0.0'
/** Components derive the hosts of their listeners from it, so a test listens on loopback only. */
const ADDRESS = '/ip4/127.0.0.1/tcp/0'
const SEED_BYTES = 32
const FAULTS_MS = 1_000

export interface NodeRunDeps extends Omit<StateDeps, 'connection'> {
  readonly random: Random
  readonly logger: Logger
  readonly composition: TestComposition
  readonly membership: Membership
  readonly paths: Paths
  readonly audit: AuditSink
  readonly onEvent: (event: NewEvent) => void
  readonly isRevoked: () => boolean
  readonly extendContext: TestNetworkInit['extendContext']
}

export class NodeRun implements AsyncDisposable {
  readonly connection: Connection
  readonly #deps: NodeRunDeps
  readonly #components: readonly Component[]
  readonly #history: EventFeed
  readonly #host: ComponentHost
  readonly #refusals: RefusalAudit
  readonly #directories: DirectoryGuard

  constructor(deps: NodeRunDeps) {
    const { clock, logger, membership, composition } = deps
    const connection = deps.links.open(membership.node)
    this.connection = connection
    this.#deps = deps
    this.#refusals = new RefusalAudit(deps)
    this.#directories = new DirectoryGuard(
      { ...deps, refusals: this.#refusals },
      { paths: deps.paths, allowed: composition.allowedDirectories },
    )
    this.#components = [
      createLinksComponent(connection),
      createStateComponent({ ...deps, connection }),
      ...composition.components,
    ]
    this.#history = new EventFeed(logger, membership.node)
    this.#history.follow(deps.onEvent)
    const contextOf = (component: Component): NodeContext & WithProgram => {
      const context = this.#createContext(component)
      const extended = { ...context, ...deps.extendContext?.(context) }
      return { program: programOf(extended), ...extended }
    }
    this.#host = new ComponentHost(
      { clock, logger, contextOf, config: composition.config, isSelfRevoked: deps.isRevoked },
      this.#components,
    )
  }

  async start(): Promise<void> {
    const { membership, paths } = this.#deps
    const { nodeType = '', roles = [] } = membership.status().network?.certificate ?? {}
    await this.#host.prepare(paths)
    const description = { addresses: [ADDRESS], nodeType, roles, version: VERSION }
    this.#host.management?.announce({ ...description, cores: 0, memoryBytes: 0 })
    await this.#host.start()
    // A daemon collects the faults this often, which also times the findings that have a delay.
    const init = { name: 'faults', intervalMs: FAULTS_MS, signal: this.connection.ended }
    void new ReconcileLoop(this.#deps, init).run(() => void this.#host.faults())
  }

  async call(name: string, input: object, options: ExecuteOptions): Promise<unknown> {
    const command = checkedCommand(this.#deps.composition, name, input, this.#host.naming?.names())
    const dispatcher = this.#dispatcherOf(name)
    const { ended } = this.connection
    const signal = AbortSignal.any([ended, ...(options.signal ? [options.signal] : [])])
    return await unlessAborted(execute(dispatcher, command, { ...options, signal }), ended)
  }

  readonly #callAs: CallAs = async (caller, { name, input, ...options }) => {
    try {
      screen(this.#dispatcherOf(name), name, caller)
      const init = { ...options, caller, request: { traceparent: undefined } }
      return { result: (await this.call(name, (await input()) as object, init)) ?? {} }
    } catch (error) {
      return { error: failureOf(error) }
    }
  }

  #dispatcherOf(name: string): Dispatcher {
    const { composition } = this.#deps
    const owned = composition.commands.get(name)
    if (!owned) throw new UsageError('there is no such command')
    if (owned.spec.where === 'offline') throw new UsageError(`${name} works only without a daemon`)
    return {
      audit: this.#refusals.allowed,
      refusals: this.#refusals,
      command: () => owned,
      ruleOf: () => owned.spec.access,
      call: (...args) => this.#host.call(...args),
      history: this.#history,
    }
  }

  async status(): Promise<readonly string[]> {
    await this.#host.refresh()
    const fields = Object.assign({}, ...this.#host.statuses().map((one) => one.fields)) as object
    const rows = this.#components.flatMap(({ status }) => status?.lines(fields) ?? [])
    return rows.map((row) => row.join(': '))
  }

  async beforeStop(): Promise<void> {
    await this.#host.beforeStop()
  }

  async contextWith(needs: readonly string[]): Promise<NodeContext> {
    const context = Promise.withResolvers<NodeContext>()
    const user: Component = {
      name: 'context-of-test',
      needs,
      starts: 'always',
      load: async () => (given) => {
        context.resolve(given)
        return { handlers: {} }
      },
    }
    checkNames([...this.#components, user])
    await this.#host.attach(user, {}).start()
    return await context.promise
  }

  problems(): readonly Fault[] {
    return [...this.#host.faults(), ...this.#host.warnings()].map(({ wording: _, ...one }) => one)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // The connection ends first, so that no component tells others of its end or waits for them.
    await this.connection.close()
    await this.#host[Symbol.asyncDispose]()
    this.#refusals[Symbol.dispose]()
  }

  #createContext({ name, words }: Component): NodeContext {
    const { clock, random, membership, paths, links, isRevoked } = this.#deps
    const seed = membership.nodePrivateKey().subarray(0, SEED_BYTES)
    const { node } = membership
    return {
      clock,
      random,
      membership,
      audit: this.#refusals.allowed,
      paths,
      seed,
      folder: join(paths.dataFolder, 'components', name),
      logger: this.#history.loggerFor(words),
      history: this.#history,
      directories: this.#directories,
      signer: createSigner(seed),
      fabric: {
        nodeId: node,
        addresses: [ADDRESS],
        get peers() {
          const link = { address: ADDRESS, isOutbound: true, isRelayed: false }
          return links.peersOf(node).map((peer) => ({ peer, ...link }))
        },
        roundTripMs: () => undefined,
        learn: () => {},
      },
      transport: (protocol, init) => this.connection.transport(name, protocol, init),
      callAs: this.#callAs,
      members: () => this.#members(),
      shownNames: () => this.#host.naming?.shownNames?.() ?? new Map(),
      lastNameOf: async (...args) => await this.#host.naming?.lastNameOf?.(...args),
      isSelfRevoked: isRevoked,
      warnings: () => [
        ...this.#host.faults().map((fault) => ({ ...fault, node })),
        ...this.#host.warnings(),
      ],
      call: (...args) => this.call(...args),
      auditRefusal: (...args) => this.#refusals.append(...args),
      declaredSecrets: (...args) => this.#host.declaredSecrets(...args),
      declaredNamespaced: () => this.#host.declaredNamespaced(),
      trust: this.#host.trust,
      workload: this.#host.workload,
      listen: [ADDRESS],
      isRelay: false,
      isTemporary: true,
      version: VERSION,
    }
  }

  #members(): MemberStatus[] {
    const { membership, links, directory } = this.#deps
    const { node: self, network } = membership.status()
    const reached = [self, ...links.peersOf(self)]
    return directory.nodes.map(({ node, nodeType, roles, addresses }) => ({
      node,
      // SAFETY: `start` has announced the type of a certificate.
      nodeType: nodeType as MemberStatus['nodeType'],
      roles: [...roles],
      addresses: [...addresses],
      isSelf: node === self,
      isAuthority: network?.authorities.includes(node) ?? false,
      state: reached.includes(node) ? 'connected' : 'away',
      drain: this.#host.maintenance?.describe(node),
      message: '',
    }))
  }
}
