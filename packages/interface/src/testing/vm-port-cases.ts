import assert from 'node:assert/strict'
import type { ComplianceCase } from '../base.ts'
import type { VmPort } from '../vm-port.ts'
import type { VmPortSetup } from './vm-port-setup.ts'

/** The timeout of one wait. */
const WAIT_TIMEOUT_MS = 20_000
const POLL_MS = 1

/** The compliance suite for {@link VmPort}. Every implementation runs it. */
export const vmPortCases: readonly ComplianceCase<VmPortSetup>[] = [
  {
    name: 'what the guest sends waits for its checkpoint, or a later one',
    run: (setup) =>
      withSetup(setup, async (world) => {
        const port = await activePort(world, 1n)
        port.send(world.frame(1))
        port.capture()
        port.send(world.frame(2))
        port.capture()
        port.send(world.frame(3))
        port.capture()
        port.release(1)
        await seen(world, 1)
        port.send(world.frame(4))
        port.release(3)
        await seen(world, 1, 2, 3)
      }),
  },
  {
    name: 'while nobody could take over everything passes',
    run: (setup) =>
      withSetup(setup, async (world) => {
        const port = await activePort(world, 1n)
        port.send(world.frame(1))
        port.open()
        port.send(world.frame(2))
        port.hold()
        port.send(world.frame(3))
        port.capture()
        port.send(world.frame(4))
        port.release(1)
        await seen(world, 1, 2, 3)
      }),
  },
  {
    name: 'a host that takes over undoes what its checkpoint does not contain',
    run: (setup) =>
      withSetup(setup, async (world) => {
        const first = await activePort(world, 1n)
        await sendEach(world, first, 1, 2, 3)
        const second = await world.port()
        await second.activate({ fencing: 2n, from: { fencing: 1n, counter: 2 } })
        second.send(world.frame(4))
        second.open()
        await seen(world, 1, 2, 4)
      }),
  },
  {
    name: 'a takeover shows nothing by itself: the next host may remember less',
    run: (setup) =>
      withSetup(setup, async (world) => {
        const first = await activePort(world, 1n)
        await sendEach(world, first, 1, 2)
        const [second, third] = [await world.port(), await world.port()]
        await second.activate({ fencing: 2n, from: { fencing: 1n, counter: 2 } })
        await third.activate({ fencing: 3n, from: { fencing: 1n, counter: 1 } })
        third.send(world.frame(3))
        third.open()
        await seen(world, 1, 3)
      }),
  },
  {
    name: 'a host with an older lease is refused, and hears it',
    run: (setup) =>
      withSetup(setup, async (world) => {
        const older = await activePort(world, 1n)
        const fenced = new Promise((resolve) => {
          older.addEventListener('fenced', ({ detail }) => resolve(detail.fencing))
        })
        const newer = await world.port()
        await newer.activate({ fencing: 2n, from: { fencing: 1n, counter: 1 } })
        older.send(world.frame(1))
        older.open()
        assert.equal(await fenced, 2n)
        const refused = { code: 'ERR_VM_PORT_FENCED', fencing: 2n }
        await assert.rejects(older.activate({ fencing: 1n }), refused)
        newer.open()
        newer.send(world.frame(2))
        await seen(world, 2)
      }),
  },
  {
    name: 'a host that takes over gets what its guest may have missed, then what comes',
    run: (setup) =>
      withSetup(setup, async (world) => {
        const first = await activePort(world, 1n)
        const got = deliveredTo(world, first)
        world.arrive(1)
        await equals(got, 1)
        await sendEach(world, first, 10, 11)
        first.release(2)
        await seen(world, 10, 11)
        world.arrive(2)
        await equals(got, 1, 2)
        const second = await world.port()
        await second.activate({ fencing: 2n, from: { fencing: 1n, counter: 2 } })
        world.arrive(3) // before the guest runs
        await equals(deliveredTo(world, second), 2, 3)
      }),
  },
  {
    name: 'a guest that boots from nothing gets nothing of another life',
    run: (setup) =>
      withSetup(setup, async (world) => {
        const first = await activePort(world, 1n)
        const got = deliveredTo(world, first)
        world.arrive(1)
        await equals(got, 1)
        const second = await activePort(world, 2n)
        world.arrive(2)
        await equals(deliveredTo(world, second), 2)
      }),
  },
]

async function withSetup(
  setup: () => Promise<VmPortSetup>,
  run: (world: VmPortSetup) => Promise<void>,
): Promise<void> {
  await using world = await setup()
  await run(world)
}

/** Returns the port of a host whose guest boots from scratch. */
async function activePort(world: VmPortSetup, fencing: bigint): Promise<VmPort> {
  const port = await world.port()
  await port.activate({ fencing })
  return port
}

/**
 * Sends each number in its own checkpoint, and releases only the first. Resolves when that one is
 * seen outside, by which time the others have arrived too.
 */
async function sendEach(
  world: VmPortSetup,
  port: VmPort,
  first: number,
  ...others: readonly number[]
): Promise<void> {
  for (const number of [first, ...others]) {
    port.send(world.frame(number))
    port.capture()
  }
  port.release(1)
  await seen(world, first)
}

/** Collects the numbers that are delivered to the guest from now on. */
function deliveredTo(world: VmPortSetup, port: VmPort): () => readonly number[] {
  const numbers: number[] = []
  port.receive((frames) => numbers.push(...world.numbersIn(frames)))
  return () => numbers
}

async function seen(world: VmPortSetup, ...expected: readonly number[]): Promise<void> {
  await equals(() => world.seen(), ...expected)
}

/** Waits until there are as many numbers as expected, then asserts that they are equal. */
async function equals(
  numbers: () => readonly number[],
  ...expected: readonly number[]
): Promise<void> {
  const giveUpAt = performance.now() + WAIT_TIMEOUT_MS
  while (numbers().length < expected.length && performance.now() < giveUpAt) {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS))
  }
  assert.deepEqual(numbers(), expected)
}
