import { type Finding, isFullNode, ReconcileLoop } from '@mycelium/component'
import {
  openRawVirtualIp,
  type Tunnel,
  type VirtualIp,
  type VirtualIpInit,
} from '@mycelium/gateway'
import type { AbortOptions } from '@mycelium/interface'
import { answerWith } from '@mycelium/lan/core'
import { VPN_KEY } from '../constants.ts'
import { nameServerIn } from '../core/addresses.ts'
import { Sightings } from '../core/sightings.ts'
import type { Context } from './context.ts'
import { FINDINGS } from './findings.ts'
import { Holder } from './holder.ts'
import { SightingExchange } from './peer-rpc.ts'
import { devicesOf, resolverFor, type Target, targetsOf } from './permissions.ts'
import { Readiness } from './readiness.ts'
import { SERVER_KEY } from './secret.ts'
import type { ServerRecord, VpnStore } from './store.ts'

/** How often the packet filter gets the current grants and ports. */
const RULES_INTERVAL_MS = 500
/** How often the holder asks the leader for the people, because its own copy may lag. */
const UPKEEP_INTERVAL_MS = 2_000
/** How long `vpn enable` waits for a holder. */
const ENABLE_MS_MAX = 60_000

/**
 * Keeps the tunnel of this node's gateway up to date, and competes for the VPN's address. The rules
 * have a loop that waits for nothing, so that nothing can delay a revocation.
 */
export class Reconciler implements AsyncDisposable {
  readonly sightings = new Sightings()
  readonly address: ReturnType<Context['createVpnAddress']>
  readonly #context: Context
  readonly #store: VpnStore
  readonly #readiness: Readiness
  readonly #stopped = new AbortController()
  readonly #ends = new AsyncDisposableStack()
  readonly #rules: ReconcileLoop
  readonly #upkeep: ReconcileLoop
  /** A former holder stays here until its process has ended. */
  readonly #holders = new Set<Holder>()
  #record: ServerRecord | undefined
  #tunnel: Tunnel | undefined
  #targets: readonly Target[] = []

  constructor(context: Context, store: VpnStore) {
    this.#context = context
    this.#store = store
    this.#readiness = new Readiness(context)
    const loop = { name: 'vpn', signal: this.#stopped.signal }
    this.#rules = new ReconcileLoop(context, { ...loop, intervalMs: RULES_INTERVAL_MS })
    this.#upkeep = new ReconcileLoop(context, {
      ...loop,
      intervalMs: UPKEEP_INTERVAL_MS,
      failureLevel: 'debug',
    })
    this.address = context.createVpnAddress({
      isServing: () => this.#record !== undefined,
      whyNot: () =>
        this.#whyNot() ?? (this.#readiness.command ? undefined : 'WireGuard is not ready'),
      unreached: () => this.#unreached(),
      open: (init) => this.#hold(init),
    })
  }

  start(): void {
    const exchange = new SightingExchange(this.#context, this.sightings, this.#stopped.signal)
    this.#ends.use(this.#store.follow({ key: VPN_KEY }, () => this.#rules.wake()))
    const loops = [
      this.#rules.run(() => {
        this.#applyRules()
        exchange.tell()
      }),
      this.#upkeep.run(() => this.#keepUp()),
    ]
    this.#ends.defer(async () => {
      this.#close()
      await Promise.all([...loops, ...[...this.#holders].map(({ ended }) => ended)])
    })
    this.#ends.use(this.address).start()
  }

  get findings(): readonly Finding[] {
    if (!this.#record) return []
    const [{ finding }, { holder, lack, remedy }] = [this.#readiness, this.address.status]
    const why = lack && { message: lack, remedy }
    return [...(finding ? [finding] : []), ...(why && !holder ? [FINDINGS.vpn({ why })] : [])]
  }

  /** Waits for a holder, unless this node finds that it takes too long or that WireGuard fails. */
  async untilHeld(options: AbortOptions): Promise<void> {
    const isSettled = () =>
      this.address.status.holder !== undefined || !!(this.#record && this.#readiness.finding)
    await this.#rules.until(isSettled, { ...options, withinMs: ENABLE_MS_MAX })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await this.#ends.disposeAsync()
  }

  #applyRules(): void {
    const { access, vms } = this.#context
    const [record] = this.#store.values
    if (record?.publicKey !== this.#record?.publicKey) {
      this.#close()
      if (record) this.address.allowAllocation()
      this.#upkeep.wake()
    }
    this.#record = record
    const { people } = access.accounts.cached
    this.sightings.retain(new Set(devicesOf(people).map(({ publicKey }) => publicKey)))
    const { gateway } = vms.own
    if (!record || !gateway) return
    this.#tunnel ??= gateway.tunnel.open({
      subnet: record.subnet,
      nameServer: nameServerIn(record.subnet),
      answerLocally: (question, asker) =>
        answerWith(resolverFor(this.#targets, gateway.names.resolve), question, asker),
      deliver: (frames) => this.#holders.forEach((holder) => holder.send(frames)),
    })
    this.#targets = targetsOf(people, gateway.guests)
    this.#tunnel.allow(this.#targets)
  }

  async #keepUp(): Promise<void> {
    const [record, { signal }] = [this.#record, this.#stopped]
    if (!record || !isFullNode(this.#context)) return
    if (!this.#readiness.command && !this.#whyNot()) {
      await this.#readiness.check(this.#settingsOf(record), signal)
      this.address.wake()
    }
    void this.#readiness.renew(signal)
    if (this.#holders.size > 0) await this.#context.access.accounts.tryRead()
  }

  #whyNot(): string | undefined {
    if (process.geteuid?.() !== 0) return 'its daemon does not run as root'
    if (!this.#tunnel) return 'it is no gateway of a project'
    return this.#record?.copies[this.#context.membership.node]
      ? undefined
      : "it lacks the VPN's key"
  }

  #unreached(): string[] {
    const { vms } = this.#context
    return (vms.areKnown ? vms.definitions.all : [])
      .filter(
        ({ name, network, isStopped }) => network && !isStopped && !vms.own.gateway?.reaches(name),
      )
      .map(({ name }) => name)
  }

  #settingsOf(record: ServerRecord) {
    const privateKey = SERVER_KEY.open(this.#context, record).toString('base64')
    return { subnet: record.subnet, privateKey }
  }

  #hold(init: VirtualIpInit): VirtualIp {
    const { clock, access } = this.#context
    const [record, tunnel, { command }] = [this.#record, this.#tunnel, this.#readiness]
    // A disabled VPN holds its address once more, to return it to the DHCP server.
    if (!record || !tunnel || !command)
      return openRawVirtualIp({ clock }, { ...init, deliver: () => {} })
    const devices = () => devicesOf(access.accounts.cached.people)
    const failed = (error: unknown): void => {
      this.#readiness.failed(error)
      this.address.wake()
    }
    const edge = this.#context.vms.own.gateway?.edge
    const deps = { clock, tunnel, edge, sightings: this.sightings, devices, failed }
    const holder = new Holder(deps, { ...this.#settingsOf(record), command }, init)
    this.#holders.add(holder)
    void holder.ended.then(() => this.#holders.delete(holder))
    return holder.virtualIp
  }

  #close(): void {
    for (const holder of this.#holders) holder.stop()
    this.#tunnel?.close()
    this.#tunnel = undefined
  }
}
