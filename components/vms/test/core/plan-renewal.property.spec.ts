/** Runs the planner against a model of a VM's hosts, with seeded delays and failures. */
import type { NodeId } from '@mycelium/interface'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { planRenewal, type RenewedHost, type RenewedVm } from '../../src/core/plan-renewal.ts'

const STEPS_MAX = 400
const MOVES_MAX = 3

interface Machine {
  readonly node: NodeId
  readonly mayRun: boolean
  isOld: boolean
  phase: 'ending' | 'starting' | 'syncing' | 'in-sync' | 'off'
}

const networks = fc.record({
  machines: fc.array(
    fc.record({ isOld: fc.boolean(), mayRun: fc.constantFrom(true, true, true, false) }),
    { minLength: 1, maxLength: 5 },
  ),
  standbyCount: fc.integer({ min: 0, max: 3 }),
  mayLackStandby: fc.boolean(),
})
type Network = typeof networks extends fc.Arbitrary<infer Value> ? Value : never
/** What happens after a step, and to which host. */
const events = (...faults: string[]) =>
  fc.array(fc.tuple(fc.constantFrom('nothing', 'progress', ...faults), fc.nat(4)), {
    size: 'large',
  })

class Model {
  readonly machines: Machine[]
  readonly standbyCount: number
  hosts: Machine[]
  active: Machine
  renewal: RenewedVm['renewal']
  moves = 0
  failedMoves = 0
  readonly #mayLackStandby: boolean

  constructor({ machines, standbyCount, mayLackStandby }: Network) {
    this.machines = machines.map(({ isOld, mayRun }, index) => ({
      ...{ node: `${index}` as NodeId, mayRun: mayRun || index === 0 },
      ...{
        isOld: isOld && index <= standbyCount,
        phase: index <= standbyCount ? 'in-sync' : 'starting',
      },
    }))
    this.hosts = this.machines.slice(0, standbyCount + 1)
    this.active = this.hosts[0]!
    this.standbyCount = standbyCount
    this.#mayLackStandby = mayLackStandby
  }

  get protectors(): Machine[] {
    return this.hosts.filter((one) => one !== this.active && one.phase === 'in-sync')
  }

  /** Plans and takes steps until there is none. Returns what is left. */
  run(all: readonly (readonly [string, number])[]): readonly string[] {
    for (let index = 0; index < all.length + STEPS_MAX; index++) {
      const [event, which] = all[index] ?? ['progress', index]
      // A manager that dies has made no step, and its successor knows only what is stored.
      const left = event === 'manager-death' ? undefined : this.#step(event === 'refusal')
      if (left) return left
      this.#happen(event, this.hosts[which % this.hosts.length]!)
    }
    throw new Error('the renewal does not end')
  }

  #survey(): RenewedVm {
    const { standbyCount, renewal, active } = this
    const describe = ({ node, mayRun, isOld, phase }: Machine): RenewedHost => ({
      ...{ node, mayRun, isDrained: false, isInSync: node !== active.node && phase === 'in-sync' },
      process: phase === 'off' ? 'absent' : isOld ? 'old' : 'current',
      isStandby: node !== active.node && (phase === 'syncing' || phase === 'in-sync'),
    })
    return {
      ...{ name: 'db', backups: standbyCount, renewal, isStopped: false, isChanging: false },
      ...{ active: active.node, hosts: this.hosts.map(describe), hostCount: standbyCount + 1 },
      spare: this.machines.find((one) => !this.hosts.includes(one) && one.phase !== 'off'),
      moveFailure: this.failedMoves >= MOVES_MAX ? 'it is too busy' : undefined,
    }
  }

  #step(isRefused: boolean): readonly string[] | undefined {
    const step = planRenewal(this.#survey(), this.#mayLackStandby)
    const at = (node: NodeId): Machine => this.machines[Number(node)]!
    const wasProtected = this.standbyCount > 0 && this.protectors.length > 0
    if (step.type === 'leave') return step.left
    if (step.type === 'begin') {
      if (step.extra) this.hosts.push(at(step.extra))
      this.renewal = { home: step.home, hasExtraHost: step.extra !== undefined }
    } else if (step.type === 'end') {
      expect(at(step.node)).not.toBe(this.active)
      expect(at(step.node).isOld).toBe(true)
      at(step.node).phase = 'ending'
      if (this.standbyCount > 0 && !this.#mayLackStandby) expect(this.protectors).not.toEqual([])
    } else if (step.type === 'move') {
      expect(at(step.to)).toMatchObject({ isOld: false, phase: 'in-sync', mayRun: true })
      if (isRefused) this.failedMoves++
      else this.#moveTo(at(step.to))
    } else if (step.type === 'finish') {
      const dropped = this.hosts.filter(({ node }) => !step.hosts.includes(node))
      this.hosts = step.hosts.map(at)
      this.renewal = undefined
      expect(this.hosts).toContain(this.active)
      if (wasProtected) expect(this.protectors).not.toEqual([])
      for (const one of dropped)
        if (one.phase !== 'off') Object.assign(one, { isOld: false, phase: 'starting' })
    }
    return undefined
  }

  #moveTo(target: Machine): void {
    for (const one of this.protectors) if (one !== target) one.phase = 'syncing'
    this.active.phase = 'ending'
    this.active = target
    this.moves++
  }

  /** Cuts the power of any host. The guest fails over, or boots again when the machine is back. */
  #lose(host: Machine): void {
    const [standby] = this.protectors
    if (host === this.active && standby) this.#moveTo(standby)
    if (host === this.active) host.isOld = false
    else host.phase = 'off'
  }

  #happen(event: string, host: Machine): void {
    if (event === 'manager-death') return this.#lose(host)
    if (event === 'power-on' && host.phase === 'off')
      Object.assign(host, { isOld: false, phase: 'starting' })
    if (host === this.active || host.phase === 'off') return
    if (event === 'power-cut') host.phase = 'off'
    if (event === 'failover' && host.phase === 'in-sync') this.#moveTo(host)
    if (event === 'lag' && host.phase === 'in-sync') host.phase = 'syncing'
    if (event !== 'progress') return
    if (host.phase === 'ending') Object.assign(host, { isOld: false, phase: 'starting' })
    else host.phase = host.phase === 'starting' ? 'syncing' : 'in-sync'
  }
}

it('without failures, the VM ends on its former hosts, which are current or reported', async () => {
  await fc.assert(
    fc.property(networks, events(), (network, all) => {
      const model = new Model(network)
      const { active, standbyCount, machines } = model
      const hosts = [...model.hosts]
      const wasOld = active.isOld
      const left = model.run(all)
      expect([model.active, model.hosts, model.renewal]).toEqual([active, hosts, undefined])
      expect(model.moves).toBe(wasOld && !active.isOld ? 2 : 0)
      const isEnough = machines.length >= (standbyCount === 0 || network.mayLackStandby ? 2 : 3)
      if (isEnough && machines.every(({ mayRun }) => mayRun)) expect(left).toEqual([])
      expect(left.length).toBe(Number(hosts.some(({ isOld }) => isOld)))
    }),
    { numRuns: 300 },
  )
})

it.each([
  ['failures', ['refusal', 'failover', 'lag', 'power-cut']],
  ["deaths of the manager's machine", ['manager-death', 'power-on', 'progress', 'progress']],
])('under %s, no step takes the last standby, and what stays is reported', async (_, faults) => {
  await fc.assert(
    fc.property(networks, events(...faults), (network, all) => {
      const model = new Model(network)
      const left = model.run(all)
      const old = model.hosts.filter(({ isOld, phase }) => isOld && phase !== 'off')
      const sentence = `old host process on ${old.map(({ node }) => node).join(' and ')}, because`
      expect(left.join().includes(sentence)).toBe(old.length > 0)
      expect(model.renewal).toBeUndefined()
      expect(model.hosts.length).toBeLessThanOrEqual(model.standbyCount + 1)
    }),
    { numRuns: 1_000 },
  )
})
