/** Daemons whose data directories are file systems that a test can freeze. It needs root. */
import { mkdirSync } from 'node:fs'
import { type FullStatus, LoopDisk, thawAtEnd } from '@mycelium/drills/testing'
import { expect, vi } from 'vitest'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { PATIENCE } from '../../packages/node/test/volumes-kit.ts'
import { KillableMachine } from './killable-machine.ts'

/** Why these tests cannot run, as an addition to their name. It is empty if they can. */
export const NO_LOOP_DISKS: string = process.getuid?.() === 0 ? '' : ' (not tried: needs root)'

export class FreezableMachine extends KillableMachine {
  readonly disk: LoopDisk

  constructor(place: Place, name: string) {
    super(place, name)
    this.disk = new LoopDisk(place.path(name))
  }

  async state(): Promise<FullStatus['primary']> {
    // The exit code is not 0 on a node with a fault.
    const { stdout } = await mycelium('status', '-o', 'json', ...this.at)
    return (JSON.parse(stdout) as FullStatus).primary
  }
}

interface Roles {
  readonly leader: FreezableMachine
  readonly follower: FreezableMachine
}

/** Three voters, or two and a witness. */
export class FreezableNetwork implements AsyncDisposable {
  readonly machines: readonly FreezableMachine[]
  readonly #place = new Place()
  readonly #ends = new AsyncDisposableStack()

  constructor(count: 2 | 3) {
    const names = ['ann', 'bob', 'cat'].slice(0, count)
    this.machines = names.map((name) => new FreezableMachine(this.#place, name))
  }

  async form(): Promise<void> {
    const place = this.#ends.use(this.#place)
    this.#ends.use(thawAtEnd(place.folder))
    let founder: FreezableMachine | undefined
    for (const machine of this.machines) {
      await machine.disk.create()
      this.#ends.defer(async () => {
        await machine.disk.setFrozen(false)
        await machine.stop()
        await machine.disk.unmount()
      })
      await machine.disk.empty()
      await (founder ? machine.join(founder) : machine.found())
      founder ??= machine
    }
    if (this.machines.length > 2) return
    mkdirSync(place.path('nas'))
    const add = () => must('witness', 'add', place.path('nas'), ...(founder?.at ?? []))
    await vi.waitFor(add, PATIENCE)
  }

  /** Waits until all machines say that any one may fail. */
  async whole(): Promise<Roles> {
    return await vi.waitFor(async () => {
      const states = await Promise.all(this.machines.map((one) => one.state()))
      for (const state of states) expect(state?.message).toMatch(/tolerates 1 failure/)
      const leader = this.machines.find((_, at) => states[at]?.isLeader)
      const follower = this.machines.find((one) => one !== leader)
      if (!leader || !follower) throw new Error('no machine leads')
      return { leader, follower }
    }, PATIENCE)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#ends.disposeAsync()
  }
}
