/**
 * Simulates the network of one VM under faults. Hosts crash, or freeze and resume after another
 * host has taken over. Connections to gateways break and lose what is in flight. Gateways restart
 * without their state.
 *
 * Safety: every host that may take over has a checkpoint that contains all output seen outside, and
 * no gateway forwards frames of an older host after those of a newer one. Liveness: once the faults
 * end, every frame that reached a gateway and that the guest remembers sending has been forwarded,
 * and the guest has received every inbound frame.
 */
import assert from 'node:assert/strict'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { GatewayPort } from '../src/core/gateway-port.ts'
import { HostPort } from '../src/core/host-port.ts'
import { HostNode } from './gateway-host.ts'
import { Authority, type Faults, GatewayNode } from './gateway-world.ts'

export const name = 'gateway'

const FAULTS_MS = 5_000
const HEALING_MS = 2_000
/** The time within which a frame arrives if nothing fails. */
const FLOW_MS = 500
const STEPS_MAX = 400_000
/** The longest remaining duration of a lease. */
const LEASE_MS_MAX = 200
const HOSTS = 3

export interface Cores {
  readonly GatewayPort: typeof GatewayPort
  readonly HostPort: typeof HostPort
}

class Cluster {
  readonly #world: World
  readonly #faults: Faults
  readonly #HostPort: typeof HostPort
  readonly authority = new Authority()
  readonly gateways: readonly GatewayNode[]
  hosts: HostNode[] = []
  active: HostNode | undefined
  #started = 0

  constructor(world: World, faults: Faults, cores: Cores) {
    this.#world = world
    this.#faults = faults
    this.#HostPort = cores.HostPort
    const count = 1 + world.random.below(2)
    this.gateways = Array.from(
      { length: count },
      (_, index) => new GatewayNode(world, this.authority, `g${index}`, cores.GatewayPort),
    )
    for (let index = 0; index < HOSTS; index++) this.#startHost()
    this.#takeOver()
    this.#sometimes(
      () => faults.arrivalMs,
      () => this.#any(this.gateways)?.arrive(1 + world.random.below(3)),
    )
    this.#sometimes(
      () => faults.cutMs,
      () => this.#cut(),
    )
    this.#sometimes(
      () => faults.killMs,
      () => this.#kill(this.#any(this.hosts)),
    )
    this.#sometimes(
      () => faults.freezeMs,
      () => this.#freeze(),
    )
    this.#sometimes(
      () => faults.gatewayRestartMs,
      () => this.#restartGateway(),
    )
  }

  #any<T>(things: readonly T[]): T | undefined {
    return things[this.#world.random.below(Math.max(things.length, 1))]
  }

  /** @param meanMs - called each time; undefined suspends the action */
  #sometimes(meanMs: () => number | undefined, action: () => void): void {
    const { clock, random } = this.#world
    const again = (): void => {
      const mean = meanMs()
      clock.schedule(clock.now() + 1 + random.below(2 * (mean ?? 500)), () => {
        if (mean !== undefined && meanMs() !== undefined) action()
        again()
      })
    }
    again()
  }

  #startHost(): void {
    const host = new HostNode(
      {
        world: this.#world,
        faults: this.#faults,
        authority: this.authority,
        gateways: this.gateways,
        peers: () => this.hosts,
        Port: this.#HostPort,
      },
      `h${++this.#started}`,
    )
    this.hosts.push(host)
    this.active?.meet(host)
  }

  #cut(): void {
    const [host, gateway] = [this.#any(this.hosts), this.#any(this.gateways)]
    if (host?.isAlive === true && gateway) host.cut(gateway)
  }

  #restartGateway(): void {
    const gateway = this.#any(this.gateways)
    if (gateway === undefined) return
    this.#world.coverage.hit('gateway restarted')
    for (const host of this.hosts) host.cut(gateway)
    gateway.restart()
  }

  #kill(host: HostNode | undefined): void {
    if (host === undefined) return
    host.kill()
    this.#replace(host)
  }

  /** Freezes the active host until long after its lease has expired, and then lets it continue. */
  #freeze(): void {
    const { active } = this
    if (active === undefined) return
    const { clock, coverage, random } = this.#world
    coverage.hit('active frozen')
    active.freeze()
    this.#replace(active)
    clock.schedule(clock.now() + random.below(4 * LEASE_MS_MAX), () => active.thaw())
    clock.schedule(clock.now() + 8 * LEASE_MS_MAX, () => {
      if (active.isAlive) active.kill()
    })
  }

  /** Kills all hosts except the active one, without replacement. */
  desert(): void {
    for (const host of this.hosts) if (host !== this.active) host.kill()
  }

  #replace(host: HostNode): void {
    const { clock, random } = this.#world
    this.hosts = this.hosts.filter((one) => one !== host)
    this.#startHost()
    if (host !== this.active) return
    this.active = undefined
    clock.schedule(clock.now() + random.below(LEASE_MS_MAX), () => this.#takeOver())
  }

  #takeOver(): void {
    const { coverage } = this.#world
    const able = this.hosts.filter(
      (host) => host.isAlive && host.held !== undefined && this.authority.record.has(host),
    )
    const next = this.#any(able) ?? this.#any(this.hosts)
    assert.ok(next)
    const isBoot = able.length === 0
    coverage.hit(isBoot ? 'started from nothing' : 'takeovers')
    const fencing = ++this.authority.fencing
    if (isBoot) {
      this.authority.record = new Set()
      for (const host of this.hosts) host.held = undefined
      for (const gateway of this.gateways) gateway.booted(Number(fencing))
    }
    this.active = next
    next.activate(fencing, isBoot)
  }
}

function swarm(random: World['random']): Faults {
  const some = (value: number): number | undefined => (random.below(3) === 0 ? undefined : value)
  return {
    cutMs: some(50 + random.below(500)),
    killMs: some(100 + random.below(1_500)),
    freezeMs: some(300 + random.below(2_000)),
    gatewayRestartMs: random.below(4) === 0 ? 500 + random.below(2_000) : undefined,
    delayMsMax: 1 + random.below(30),
    updateMsMax: 1 + random.below(random.below(2) === 0 ? 20 : 1_000),
    arrivalMs: 4,
  }
}

/** @param cores - replacements with a known bug that the simulation must find */
export function simulate(seed: number, cores: Cores = { GatewayPort, HostPort }): SimulationResult {
  const world = createWorld({ seed })
  const { clock, random } = world
  const faults = swarm(random.fork('faults'))
  const cluster = new Cluster(world, faults, cores)
  clock.advanceSync(FAULTS_MS, { stepsMax: STEPS_MAX })
  const calm: Faults = {
    cutMs: undefined,
    killMs: undefined,
    freezeMs: undefined,
    gatewayRestartMs: undefined,
    delayMsMax: 3,
    updateMsMax: 3,
    arrivalMs: 4,
  }
  Object.assign(faults, calm)
  clock.advanceSync(HEALING_MS, { stepsMax: STEPS_MAX })
  const { active } = cluster
  assert.ok(active?.isAlive, 'nothing runs')
  faults.arrivalMs = undefined
  clock.advanceSync(FLOW_MS, { stepsMax: STEPS_MAX })
  const flows = (when: string): void => {
    const image = active.image()
    clock.advanceSync(FLOW_MS, { stepsMax: STEPS_MAX })
    const last = { life: Number(image.name.fencing), number: image.sent }
    for (const gateway of cluster.gateways) {
      gateway.checkNothingLost(image)
      assert.ok(gateway.hasSeen(last), `${gateway.name} shows nothing of the guest ${when}`)
    }
  }
  flows('with standbys')
  cluster.desert()
  clock.advanceSync(FLOW_MS, { stepsMax: STEPS_MAX })
  for (const gateway of cluster.gateways) active.cut(gateway)
  clock.advanceSync(FLOW_MS, { stepsMax: STEPS_MAX })
  flows('without standbys')
  return world.result()
}
