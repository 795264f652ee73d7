import type { Segment } from '@mycelium/gateway'
import { createWorld, createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import { beforeEach, expect, it } from 'vitest'
import { DelayedSwitch } from '../../src/drill/delayed-switch.ts'

const EVERYBODY = 255
const FRAME_BYTES = 1_250

/** A fake machine whose MAC address ends in `id`. */
class Machine implements Segment {
  readonly heard: number[][] = []
  readonly #id: number
  #deliver: (frames: Uint8Array) => void = () => {}

  constructor(id: number) {
    this.#id = id
  }

  receive(deliver: (frames: Uint8Array) => void): void {
    this.#deliver = deliver
  }

  send(frames: Uint8Array): void {
    this.heard.push([frames[15] ?? 0, frames[16] ?? 0])
  }

  close(): void {}

  /** Sends `count` frames with the payload `what` to the machine `to`. */
  say(to: number, what: number, count = 1): void {
    const frame = Buffer.alloc(4 + FRAME_BYTES)
    frame.writeUInt32BE(FRAME_BYTES)
    frame.fill(to === EVERYBODY ? to : 2, 4, 10)
    frame[9] = to
    frame.fill(2, 10, 16)
    frame[15] = this.#id
    frame[16] = what
    this.#deliver(Buffer.concat(Array.from({ length: count }, () => frame)))
  }
}

let clock: VirtualClock
let machines: [Machine, Machine, Machine]
let made: DelayedSwitch
const { random } = createWorld({ seed: 1 })
beforeEach(() => {
  clock = createVirtualClock()
  machines = [new Machine(0), new Machine(1), new Machine(2)]
  // At this rate, sending a frame takes a millisecond.
  made = new DelayedSwitch({ clock, random }, { delayMs: 60, megabits: 10 }, machines)
})

const heard = () => machines.map((machine) => machine.heard.splice(0))

it('delivers frames to their destinations after the delay', async () => {
  const [one, two] = machines
  one.say(EVERYBODY, 7)
  await clock.advance(60)
  expect(heard()).toEqual([[], [], []])
  await clock.advance(2)
  expect(heard()).toEqual([[], [[0, 7]], [[0, 7]]])
  two.say(0, 8)
  await clock.advance(62)
  expect(heard()).toEqual([[[1, 8]], [], []])
})

it('sends frames one at a time, and drops those that overflow the queue', async () => {
  const [one] = machines
  one.say(EVERYBODY, 1, 500)
  await clock.advance(71)
  expect(heard()[1]?.length).toBe(11)
  await clock.advance(1_000)
  expect(heard()[1]?.length).toBe(90)
})

it('disconnects a machine, and drops the frames in transit to it', async () => {
  const [one, two] = machines
  one.say(EVERYBODY, 1)
  made.setConnected(1, false)
  two.say(EVERYBODY, 2)
  await clock.advance(100)
  expect(heard()).toEqual([[], [], [[0, 1]]])
  made.setConnected(1, true)
  two.say(EVERYBODY, 3)
  await clock.advance(100)
  expect(heard()).toEqual([[[1, 3]], [], [[1, 3]]])
})

it('loses the given share of frames', async () => {
  const [one, two] = [new Machine(0), new Machine(1)]
  made = new DelayedSwitch({ clock, random }, { delayMs: 0, megabits: 1_000, lossPercent: 10 }, [
    one,
    two,
  ])
  one.say(EVERYBODY, 1, 2_000)
  await clock.advance(100)
  expect(two.heard.length / 2_000).toBeCloseTo(0.9, 1)
})

it('neither delays nor loses frames within a site', async () => {
  const all = [new Machine(0), new Machine(1), new Machine(2)]
  made = new DelayedSwitch({ clock, random }, { delayMs: 60, megabits: 100, sites: [0, 0, 1] }, all)
  const counts = (): number[] => all.map((one) => one.heard.length)
  all[0]?.say(EVERYBODY, 1)
  expect(counts()).toEqual([0, 1, 0])
  await clock.advance(100)
  made.change({ lossPercent: 100 })
  all[0]?.say(EVERYBODY, 2)
  await clock.advance(100)
  expect(counts()).toEqual([0, 2, 1])
})
