/** The table of faults. `a` is the owner unless another is named, and `d` has no replica. */
import assert from 'node:assert/strict'
import { open } from 'node:fs/promises'
import { setTimeout } from 'node:timers/promises'
import { type Machine, SLOW_MS } from './machine.ts'
import { BALLAST_BYTES, each, type Rig } from './rig.ts'
import { checkContent, checkUnchanged, holdSnapshot } from './snapshots.ts'
import { run, until } from './tools.ts'
import { fioOn, USED_BYTES } from './users.ts'

/** The stride is prime, so that every position in a chunk is hit. */
const FLIP_STRIDE = 37
/**
 * This is so long that the owner drops no replica. Damage to the last replica would rightly be an
 * error.
 */
const PATIENT_MS = 20_000
/** This is about one round of fio, so that a fault can hit any moment of it. */
const DELAY_MS_MAX = 400

interface Fault {
  readonly owner?: 'd'
  readonly copiesMin?: number
  readonly ttlMs?: number
  readonly slowMs?: number
  /** Whether a snapshot is taken before the fault, and must outlast it. */
  readonly holdsSnapshot?: true
  /** Injects the fault. When it resolves, all machines are running and healthy again. */
  strike(rig: Rig, machines: Rig['machines']): Promise<void>
}

/** A fault that hits a machine, and how to end it. */
type Harm = Record<'begin' | 'end', (machine: Machine) => Promise<void>>

const KILLED: Harm = { begin: (one) => one.kill(), end: (one) => one.start() }
const REBOOTED: Harm = { begin: (one) => one.losePower(), end: (one) => one.start() }
const FROZEN: Harm = {
  begin: (one) => Promise.resolve(one.setFrozen(true)),
  end: (one) => Promise.resolve(one.setFrozen(false)),
}
const DEAF: Harm = { begin: (one) => one.drop('requests'), end: (one) => one.reconnect() }
const MUTE: Harm = { begin: (one) => one.drop('replies'), end: (one) => one.reconnect() }
const FULL: Harm = { begin: (one) => one.fill(), end: (one) => one.makeRoom() }
const DISK_FAILED: Harm = {
  begin: (one) => one.failDisk(),
  async end(one) {
    await one.kill()
    await one.unmount()
    await one.mount()
    await one.start()
  },
}

async function briefly(harm: Harm, machines: readonly Machine[]): Promise<void> {
  await each(machines, harm.begin)
  await each(machines, harm.end)
}

/** The users continue without these replicas. */
async function without(rig: Rig, harm: Harm, machines: readonly Machine[]): Promise<void> {
  await each(machines, harm.begin)
  await rig.recorded(harm === FULL ? 'full' : 'behind', machines)
  await rig.users.progress()
  await each(machines, harm.end)
}

/** The users wait for these replicas, and the owner says why. */
async function waitingFor(rig: Rig, harm: Harm, machines: readonly Machine[]): Promise<void> {
  await each(machines, harm.begin)
  await until(
    async () => (await rig.owner.order('look')).waitsFor === (harm === FULL ? 'full' : 'copies'),
  )
  await each(machines, harm.end)
}

const ofCopy = (harm: Harm): Fault => ({ strike: (rig, [, , c]) => without(rig, harm, [c]) })
const ofAllCopies = (harm: Harm): Fault => ({
  owner: 'd',
  strike: (rig) => waitingFor(rig, harm, rig.keepers),
})
const ofOwner = (harm: Harm): Fault => ({
  copiesMin: 2, // otherwise a busy machine may have left it as the only in-sync replica
  async strike(rig, [a, b]) {
    await rig.failOver(b, () => harm.begin(a))
    await rig.users.progress()
    await harm.end(a)
  },
})

/**
 * Lets a machine run briefly between pauses, some shorter and some longer than the owner's timeout.
 */
async function slowDown(machine: Machine): Promise<void> {
  for (const share of [0.05, 0.05, 0.3, 1.1, 0.05, 0.3]) {
    machine.setFrozen(true)
    await setTimeout(share * SLOW_MS)
    machine.setFrozen(false)
    await setTimeout(20)
  }
}

/**
 * Flips bits in different blocks on each machine. The users reread everything, and a scrub finds
 * the rest.
 */
async function flipBits(rig: Rig, machines: readonly Machine[]): Promise<void> {
  await writeBallast(rig, 1)
  await each(machines, (one, first) => one.flipBits(rig.id, { first, stride: FLIP_STRIDE }))
  await rig.users.progress()
  await rig.users.crash()
  await rig.startUsers(rig.users.durable)
  const { repairedBytes, lostBytes } = await rig.owner.order('scrub')
  assert(repairedBytes > 0 && lostBytes === 0, `${repairedBytes} repaired, ${lostBytes} lost`)
}

async function writeBallast({ uri }: Rig, byte: number, ...more: string[]): Promise<void> {
  const job = ['--name=ballast', '--rw=write', '--bs=256k', '--iodepth=2', '--end_fsync=1']
  await run([
    ...fioOn(uri),
    ...job,
    `--offset=${USED_BYTES}`,
    `--size=${BALLAST_BYTES}`,
    `--verify_pattern=${byte}`,
    ...more,
  ])
}

/** Injects a fault while `c` is frozen halfway through a resync. */
const inResync = (strike: Fault['strike'], more?: Omit<Fault, 'strike'>): Fault => ({
  ...more,
  async strike(rig, machines) {
    const [a, b, c] = machines
    let byte = 0
    const hasBallast = async (offset: number): Promise<boolean> => {
      const file = await open(c.imageOf(rig.id))
      const { buffer } = await file.read(new Uint8Array(1), 0, 1, USED_BYTES + offset)
      await file.close()
      return buffer[0] === byte
    }
    do {
      await c.kill()
      await writeBallast(rig, ++byte)
      await rig.recorded('in-sync', [a, b])
      await c.start()
      await until(() => hasBallast(0))
      c.setFrozen(true)
    } while (await hasBallast(BALLAST_BYTES - 1))
    await strike(rig, machines)
    c.setFrozen(false)
    await writeBallast(rig, byte, '--verify_only')
  },
})

const PLAIN_FAULTS: Readonly<Record<string, Fault>> = {
  'copy-killed': ofCopy(KILLED),
  'copy-frozen': ofCopy(FROZEN),
  'copy-deaf': ofCopy(DEAF),
  'copy-mute': ofCopy(MUTE),
  'copy-slow': { strike: (_, [, , c]) => slowDown(c) },
  'copy-full': ofCopy(FULL),
  'copy-flipped': { slowMs: PATIENT_MS, strike: (rig, [, , c]) => flipBits(rig, [c]) },
  'copy-rebooted': ofCopy(REBOOTED),
  'copy-disk-failed': ofCopy(DISK_FAILED),

  'owner-killed': ofOwner(KILLED),
  'owner-deaf': { strike: (rig, [, b, c]) => without(rig, MUTE, [b, c]) },
  'owner-mute': { copiesMin: 2, strike: (rig, [, b, c]) => waitingFor(rig, DEAF, [b, c]) },
  'owner-slow': { strike: (_, [a]) => slowDown(a) },
  'owner-full': { strike: (rig, [a]) => without(rig, FULL, [a]) },
  'owner-flipped': { slowMs: PATIENT_MS, strike: (rig, [a]) => flipBits(rig, [a]) },
  'owner-rebooted': ofOwner(REBOOTED),
  'owner-disk-failed': {
    async strike(rig, [a, b]) {
      await DISK_FAILED.begin(a)
      await rig.recorded('behind', [a])
      await rig.users.progress()
      await rig.failOver(b, () => DISK_FAILED.end(a))
    },
  },
  'owner-frozen-beyond-lease': {
    ttlMs: 5_000,
    copiesMin: 2,
    async strike(rig, [a, b]) {
      const old = rig.users
      const failed = old.expectErrors()
      a.setFrozen(true)
      await rig.attach(b)
      await rig.startUsers(old.durable)
      await rig.users.progress()
      a.setFrozen(false)
      await failed
      assert(old.durable.steps <= rig.users.foundSteps, 'the old owner has answered a flush')
      await old.crash()
      await a.order('detach')
    },
  },

  'copies-killed': ofAllCopies(KILLED),
  'copies-frozen': ofAllCopies(FROZEN),
  'copies-mute': ofAllCopies(MUTE),
  'copies-slow': { owner: 'd', strike: (rig) => each(rig.keepers, slowDown) },
  'copies-rebooted': ofAllCopies(REBOOTED),
  // The users flush so often that little is ever at risk. An owner flushes once per `slowMs`.
  'copies-rebooted-unflushed': {
    owner: 'd',
    slowMs: 10_000,
    async strike(rig) {
      await rig.users.crash()
      await writeBallast(rig, 1, '--end_fsync=0', '--do_verify=0')
      await briefly(REBOOTED, rig.keepers)
      await writeBallast(rig, 1, '--verify_only')
      await rig.startUsers(rig.users.durable)
    },
  },
  'all-full': { strike: (rig) => waitingFor(rig, FULL, rig.keepers) },
  'all-flipped': { slowMs: PATIENT_MS, strike: (rig) => flipBits(rig, rig.keepers) },
  'all-killed': { strike: (rig, [, b]) => rig.failOver(b, () => briefly(KILLED, rig.keepers)) },
  'all-rebooted': { strike: (rig, [, b]) => rig.failOver(b, () => briefly(REBOOTED, rig.keepers)) },
  'all-differently': {
    owner: 'd',
    async strike(_, [a, b, c, d]) {
      await Promise.all([FULL.begin(a), MUTE.begin(b), REBOOTED.begin(c), slowDown(d)])
      await Promise.all([FULL.end(a), MUTE.end(b), REBOOTED.end(c)])
    },
  },

  'resync-target-killed': inResync((_, [, , c]) => briefly(KILLED, [c])),
  'resync-target-mute': inResync(async (_, [, , c]) => {
    await MUTE.begin(c)
    await slowDown(c)
    await MUTE.end(c)
  }),
  'resync-target-slow': inResync((_, [, , c]) => slowDown(c)),
  'resync-target-rebooted': inResync((_, [, , c]) => briefly(REBOOTED, [c])),
  'resync-target-full': inResync(async (rig, [, , c]) => {
    await c.fill()
    c.setFrozen(false)
    await rig.recorded('full', [c])
    await c.makeRoom()
  }),
  'resync-sources-rebooted': inResync(
    async (_, [a, b, c]) => {
      await Promise.all([briefly(REBOOTED, [a, b]), FROZEN.end(c)])
    },
    { owner: 'd' },
  ),
  'resync-source-frozen': inResync(
    async (rig, [a, , c]) => {
      await Promise.all([without(rig, FROZEN, [a]), FROZEN.end(c)])
    },
    { owner: 'd' },
  ),
  'resync-source-flipped': inResync(
    async (rig, [a, , c]) => {
      await a.flipBits(rig.id, { first: 0, stride: FLIP_STRIDE })
      c.setFrozen(false)
      await rig.recorded('in-sync')
      await rig.owner.order('scrub')
    },
    { slowMs: PATIENT_MS },
  ),
  // The successor's local replica is the half-filled one.
  'resync-owner-killed': inResync((rig, [a, , c]) =>
    rig.failOver(c, async () => {
      await Promise.all([briefly(KILLED, [a]), FROZEN.end(c)])
    }),
  ),
  'resync-all-rebooted': inResync((rig, [, , c]) =>
    rig.failOver(c, () => briefly(REBOOTED, rig.keepers)),
  ),
}

const UNDER_SNAPSHOT = [
  'copy-rebooted',
  'owner-killed',
  'copies-rebooted',
  'all-killed',
  'all-rebooted',
  'resync-target-rebooted',
]

export const FAULTS: Readonly<Record<string, Fault>> = {
  ...PLAIN_FAULTS,
  ...Object.fromEntries(
    UNDER_SNAPSHOT.map((name) => [
      `snapshot-${name}`,
      { ...PLAIN_FAULTS[name]!, holdsSnapshot: true },
    ]),
  ),
  'snapshot-dropped': {
    async strike(rig, [a, b, c]) {
      await holdSnapshot(rig)
      await rig.onPath()
      const count = async (): Promise<number> => (await a.order('listSnapshots', rig.id)).length
      const before = await count()
      await each([a, b, c], FULL.begin)
      await until(async () => (await count()) < before)
      await each([a, b, c], FULL.end)
    },
  },
}

/** Injects a fault on a new volume while its workloads run. */
export async function tryFault(rig: Rig, fault: Fault): Promise<void> {
  const owner = rig.machines[fault.owner === 'd' ? 3 : 0]
  if (fault.slowMs) {
    await owner.kill()
    await owner.start({ slowMs: fault.slowMs })
  }
  await rig.create(rig.keepers, fault.copiesMin)
  await rig.attach(owner, fault.ttlMs)
  await rig.startUsers()
  await rig.users.progress()
  await setTimeout(Math.random() * DELAY_MS_MAX)
  await rig.recorded('in-sync')
  await rig.onPath()
  const held = fault.holdsSnapshot && (await holdSnapshot(rig))
  if (held) await rig.onPath()
  await fault.strike(rig, rig.machines)
  await rig.conclude()
  if (held) {
    await checkUnchanged(rig, rig.owner, held)
    await checkContent(rig, rig.owner, held)
  }
  await rig.owner.order('remove', rig.id)
  if (fault.slowMs) await briefly(KILLED, [owner])
}
