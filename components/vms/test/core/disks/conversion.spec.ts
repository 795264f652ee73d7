/** Runs the state machine against a model of a VM's storage, with a crash at every point. */
import { describe, expect, it } from 'vitest'
import {
  afterStep,
  type Convertible,
  type Goal,
  nextStep,
  type Step,
  type Survival,
  survivalOf,
} from '../../../src/core/disks/conversion.ts'

const MODES: readonly Survival[] = ['memory', 'disk', 'restart']
const CHANGES = MODES.flatMap((from) => MODES.flatMap((to) => (from === to ? [] : { from, to })))
const STEPS_MAX = 30
const SIZE = { bytes: 4_096 }

/** What a disk holds: the project's files, and its volumes with the number of their last write. */
interface Content {
  readonly hasFiles?: true
  readonly volumes?: number | undefined
}

class World {
  vm: Convertible
  /** The volumes and directories, by name. */
  readonly storage = new Map<string, Content>()
  epoch = 1
  #writes = 1
  #attempts = 0

  constructor(mode: Survival) {
    const kind = mode === 'memory' ? { disk: SIZE } : { survive: mode, volume: SIZE }
    this.vm = { id: 'first', hosts: ['a', 'b'], isStopped: false, bootEpoch: '0', ...kind }
    this.storage.set(this.#dataDisk, { hasFiles: true, volumes: this.#writes })
    this.boot()
  }

  get #volume(): string {
    return `volume ${this.vm.volumeId ?? this.vm.id}`
  }

  get #folder(): string {
    return `folder ${this.vm.folderId ?? this.vm.id}`
  }

  get #dataDisk(): string {
    return this.vm.survive ? this.#volume : this.#folder
  }

  /** The storage that the VM needs. */
  get used(): string[] {
    return this.vm.survive === 'restart' ? [this.#folder, this.#volume] : [this.#dataDisk]
  }

  /** True if a boot would now find the files and the last write. */
  get isWhole(): boolean {
    const { hasFiles, volumes } = this.storage.get(this.#dataDisk) ?? {}
    const scratch = this.vm.survive === 'restart' ? this.storage.get(this.#folder) : undefined
    return hasFiles === true && (volumes ?? scratch?.volumes) === this.#writes
  }

  /** Boots the guest, whose services then write. */
  boot(): void {
    expect(this.isWhole).toBe(true)
    const volumes = ++this.#writes
    const hasScratch = this.vm.survive === 'restart'
    this.storage.set(this.#dataDisk, { hasFiles: true, volumes: hasScratch ? undefined : volumes })
    if (hasScratch) this.storage.set(this.#folder, { volumes })
    this.epoch++
    this.vm = { ...this.vm, isStopped: false, startsAgain: undefined }
  }

  goal(to?: Survival): Goal {
    return { id: `attempt ${++this.#attempts}`, ...(to && { to }) }
  }

  /**
   * Runs an attempt. It can crash in the middle of each effect, after it, and after its record.
   * @returns false if it has crashed
   */
  run(goal: Goal, crashAt = Infinity): boolean {
    let point = 0
    for (let count = 0; count < STEPS_MAX; count++) {
      const before = this.vm
      const step = nextStep(before, goal)
      if (step === undefined) return true
      const parts = [
        () => this.#perform(step, 'partly'),
        () => this.#perform(step, 'wholly'),
        () => (this.vm = this.record(step, goal, before)!),
      ]
      for (const part of parts) {
        part()
        expect(this.isWhole, `after ${step}`).toBe(true)
        if (point++ === crashAt) return false
      }
    }
    throw new Error('the attempt does not end')
  }

  record(step: Step, goal: Goal, before: Convertible): Convertible | undefined {
    return afterStep(this.vm, { step, goal, before, epoch: String(this.epoch) })
  }

  #perform(step: Step, how: 'partly' | 'wholly'): void {
    const { storage, vm } = this
    const isWhole = how === 'wholly'
    const data = storage.get(this.#dataDisk)!
    if (step === 'fill-volume') storage.set(`volume ${vm.conversion?.id}`, isWhole ? data : {})
    if (step === 'fill-folders') storage.set(`folder ${vm.conversion?.id}`, isWhole ? data : {})
    if (step === 'gather') this.epoch++
    if (step === 'gather' && isWhole && data.volumes === undefined)
      storage.set(this.#dataDisk, { ...data, ...storage.get(this.#folder) })
    if (step === 'start' && isWhole) this.boot()
    if (step === 'discard') storage.delete(`volume ${vm.unusedVolumeId}`)
    if (step === 'discard' && isWhole) storage.delete(`folder ${vm.unusedFolderId}`)
  }

  expectSettled(mode: Survival): void {
    const { vm } = this
    expect([survivalOf(vm), vm.isStopped, vm.conversion]).toEqual([mode, false, undefined])
    expect([vm.disk, vm.volume?.bytes]).toEqual(
      mode === 'memory' ? [SIZE, undefined] : [undefined, SIZE.bytes],
    )
    expect([...this.storage.keys()].sort()).toEqual(this.used)
  }
}

describe.each(CHANGES)('from $from to $to', ({ from, to }) => {
  it.each([undefined, ...MODES])('after a crash at any point, the goal %s is reached', (next) => {
    for (let crashAt = 0; ; crashAt++) {
      const world = new World(from)
      if (world.run(world.goal(to), crashAt)) {
        expect(crashAt).toBeGreaterThan(10)
        return world.expectSettled(to)
      }
      const mode = next ?? survivalOf(world.vm)
      world.run(world.goal(next))
      world.expectSettled(mode)
    }
  })

  it('a crash at any point of the next attempt loses nothing either', () => {
    for (let first = 0, isDone = false; !isDone; first++) {
      for (let second = 0, isRedone = false; !isRedone; second++) {
        const world = new World(from)
        isDone = world.run(world.goal(to), first)
        isRedone = world.run(world.goal(to), second)
        world.run(world.goal(from))
        world.expectSettled(from)
      }
    }
  })

  it('a stopped VM stays stopped', () => {
    const world = new World(from)
    world.vm = { ...world.vm, isStopped: true }
    world.run(world.goal(to))
    expect([survivalOf(world.vm), world.vm.isStopped]).toEqual([to, true])
  })
})

it.each<[string, (world: World) => unknown]>([
  ['the guest has run', (world) => world.epoch++],
  ['a host was replaced', (world) => (world.vm = { ...world.vm, hosts: ['a', 'c'] })],
  ['the attempt was undone', (world) => world.run(world.goal())],
  ['another attempt has got as far', (world) => world.run(world.goal('memory'), 11)],
  ['the VM was replaced', (world) => (world.vm = { ...world.vm, id: 'second' })],
])('a copy is not recorded if meanwhile %s', (_, meanwhile) => {
  const world = new World('disk')
  const goal = world.goal('memory')
  world.run(goal, 7)
  const before = world.vm
  expect(nextStep(before, goal)).toBe('fill-folders')
  expect(world.record('fill-folders', goal, before)).toBeDefined()
  meanwhile(world)
  expect(world.record('fill-folders', goal, before)).toBeUndefined()
})
