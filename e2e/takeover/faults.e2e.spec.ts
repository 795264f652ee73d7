/** Injects faults into real host processes and guests, and checks how replication reacts. */
import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { GuestLife, type HostProcess } from '@mycelium/drills/testing'
import { connectQmp } from '@mycelium/endophyte'
import { createBoottimeClock } from '@mycelium/ram'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { describe, expect, it, onTestFinished } from 'vitest'
import {
  damageMemory,
  type FaultKit,
  killHost,
  makeFaultKit,
  signalIfAlive,
  ticks,
} from './fault-kit.ts'

describe('the guest, on its own,', () => {
  // In CI, qemu.node.spec.ts shuts a real guest down, and roles.node.spec.ts has the standby.
  it.skipIf(ONLY_LONG)(`shuts down, and is not resumed by its standby${ONLY_LONG}`, async () => {
    const kit = await makeFaultKit({ load: { exit: { how: 'poweroff', atTick: 200 } } })
    const { active, standby } = await kit.protectedPair()
    await active.exited
    await standby.exited
    expect(active.ending?.text).toBe('the guest has shut down')
    expect(standby.ending?.text).toBe('the guest has shut down')
    expect(standby.takeover).toBeUndefined()
  })

  it.skipIf(ONLY_LONG)(`restarts, stays protected, and survives a kill${ONLY_LONG}`, async () => {
    const kit = await makeFaultKit({ load: { exit: { how: 'reboot', atTick: 200 } } })
    const { active, standby } = await kit.protectedPair()
    await active.until(() => active.status.includes('the guest restarted'), kit.signal)
    // The guest's counter starts again from zero.
    await active.until(() => (active.lastTick?.tick ?? 1_000) < 100, kit.signal)
    await ticks(active, 20, kit.signal)
    killHost(active)
    await standby.until(() => standby.firstTick, kit.signal)
    await ticks(standby, 20, kit.signal)
    expect(standby.guestErrors).toBe(0)
  })
})

// In CI, roles.node.spec.ts replaces a standby, and refuses one that is not in sync.
describe.skipIf(ONLY_LONG)(`a standby fails${ONLY_LONG}`, () => {
  it('repeatedly: it is resynced, and takes over only once it is in sync', async () => {
    const kit = await makeFaultKit({ load: { memoryMebibytes: 16, pagesPerTick: 400 } })
    const { active, standby } = await kit.protectedPair()
    let current = standby
    for (let round = 0; round < 2; round++) {
      // Kill the standby just after it applies a checkpoint, while the next one is in transit.
      const { lastApplied } = current
      await current.until(() => current.lastApplied !== lastApplied, kit.signal)
      killHost(current)
      await active.until(() => active.inSync.length === 0, kit.signal)
      current = kit.cluster.startHost('backup', { self: standby.id })
      await kit.protect(active, current)
    }
    await ticks(active, 20, kit.signal)
    killHost(active)
    await current.until(() => current.firstTick, kit.signal)
    await ticks(current, 20, kit.signal)
    expect(current.guestErrors).toBe(0)
    await expectRefusalBeforeSync(kit, current)
  })
})

/** Lets a standby fail and rejoin, and kills the active host before the standby is in sync. */
async function expectRefusalBeforeSync(kit: FaultKit, active: HostProcess): Promise<void> {
  const standby = await kit.addStandby(active)
  killHost(standby)
  await active.until(() => active.inSync.length === 0, kit.signal)
  const again = kit.cluster.startHost('backup', { self: standby.id })
  await active.until(() => active.standbys.get(again.id) === 'filling', kit.signal)
  killHost(active)
  const refusal = await again.until(() => again.refusal, kit.signal)
  expect(refusal).toBe(`${again.id} is not in the in-sync set of tested: it does not take over`)
  expect(again.takeover).toBeUndefined()
}

describe("one byte of a standby's memory is corrupted", () => {
  it('and both a compared checkpoint and the takeover report one differing page', async () => {
    const kit = await makeFaultKit()
    const { active, standby } = await kit.protectedPair()
    active.tell({ type: 'hashing', isOn: true })
    await active.until(() => active.lastEpoch?.mismatchPages === 0, kit.signal)
    damageMemory(standby)
    // A checkpoint that was compared before the damage may still be in transit.
    await active.until(() => active.lastEpoch?.mismatchPages !== 0, kit.signal)
    expect(active.lastEpoch?.mismatchPages).toBe(1)
    await standby.until(() => standby.lastApplied?.mismatchPages === 1, kit.signal)

    // The takeover must find the page by itself, after a checkpoint that was not compared.
    active.tell({ type: 'hashing', isOn: false })
    await standby.until(() => standby.lastApplied?.mismatchPages === undefined, kit.signal)
    killHost(active)
    const takeover = await standby.until(() => standby.takeover, kit.signal)
    expect(takeover.mismatchPages).toBe(1)
    expect(standby.lastApplied?.mismatchPages).toBeUndefined()
  })
})

describe('the active host is stopped for longer than its lease', () => {
  it('without or with its QEMU: the guest continues on the standby only', async () => {
    const kit = await makeFaultKit()
    const { active, standby } = await kit.protectedPair()
    await expectLife(active, kit.signal)
    active.kill('SIGSTOP')
    await standby.until(() => standby.leaseEpoch > active.leaseEpoch, kit.signal)
    const afterlife = lifeOf(active)
    await standby.until(() => standby.firstTick, kit.signal)
    await ticks(standby, 20, kit.signal)
    expect(afterlife.hasRun).toBe(false)
    active.kill('SIGCONT')
    await active.exited
    expect(active.ending?.text).toMatch(/^lease 1 on tested is lost: the guest was stopped$/)
    await ticks(standby, 20, kit.signal)
    expect(standby.guestErrors).toBe(0)
    await expectKillAtDeadline(kit, standby)
  })
})

/** Stops the active host with its QEMU and its guard, which the kernel must then kill. */
async function expectKillAtDeadline(kit: FaultKit, active: HostProcess): Promise<void> {
  const standby = await kit.addStandby(active)
  const guardPid = parentOf(active.qemuPid)
  await expectLife(active, kit.signal)
  for (const pid of [active.pid, guardPid, active.qemuPid]) process.kill(pid, 'SIGSTOP')
  await standby.until(() => standby.leaseEpoch > active.leaseEpoch, kit.signal)
  // No process has been resumed yet, so whatever exits now was killed by the kernel.
  const afterlife = lifeOf(active)
  await standby.until(() => !isRunning(active.qemuPid), kit.signal)
  for (const pid of [active.pid, guardPid, active.qemuPid]) signalIfAlive(pid, 'SIGCONT')
  await active.exited
  await standby.until(() => standby.firstTick, kit.signal)
  expect(afterlife.hasRun).toBe(false)
  expect(standby.guestErrors).toBe(0)
}

describe('the lease server', () => {
  it.skipIf(ONLY_LONG)(`is restarted, and the guest keeps running${ONLY_LONG}`, async () => {
    const kit = await makeFaultKit({ changes: { ttlMs: 5_000 } })
    const { active, standby } = await kit.protectedPair()
    const { leaseServer } = kit.cluster
    leaseServer.kill('SIGKILL')
    await leaseServer.exited
    await kit.cluster.startLeaseServer(kit.signal)
    await ticks(active, 50, kit.signal)
    killHost(active)
    await standby.until(() => standby.firstTick, kit.signal)
    expect(standby.leaseEpoch).toBeGreaterThan(active.leaseEpoch)
    expect(standby.guestErrors).toBe(0)
  })

  // In CI, `drill majority` silences a guest whose lease cannot be renewed.
  it.skipIf(ONLY_LONG)(`is lost: the guest stops in time, and says why${ONLY_LONG}`, async () => {
    const ttlMs = 2_000
    const kit = await makeFaultKit({ changes: { ttlMs } })
    const { active, standby } = await kit.protectedPair()
    const clock = createBoottimeClock()
    const killedAt = clock.now()
    kit.cluster.leaseServer.kill('SIGKILL')
    await active.exited
    expect(active.ending?.text).toMatch(/^lease 1 on tested is lost: the guest was stopped$/)
    expect(isRunning(active.qemuPid)).toBe(false)
    // The lease is renewed after a third of its TTL. The guest ran for the remainder, less drift
    // and the time to stop, and never until another host could have taken the lease.
    const stoppedAt = active.lastTick?.at ?? Number.NaN
    expect(stoppedAt).toBeGreaterThan(killedAt + ttlMs / 2)
    expect(stoppedAt).toBeLessThan(killedAt + ttlMs)
    expect(active.status.filter((text) => /lease|record/.test(text))).toEqual([])
    // The standby retries forever, but reports the problem only once.
    const complaint = 'the lease server does not answer, trying again'
    await standby.until(() => standby.status.includes(complaint), kit.signal)
    expect(standby.status.filter((text) => text === complaint)).toHaveLength(1)
  })
})

function lifeOf({ qemuPid, vcpuThreads }: HostProcess): GuestLife {
  return new GuestLife(qemuPid, vcpuThreads)
}

/** Checks that a running guest is detected, so that a later negative result is meaningful. */
async function expectLife(host: HostProcess, signal: AbortSignal): Promise<void> {
  const life = lifeOf(host)
  await ticks(host, 5, signal)
  expect(life.hasRun).toBe(true)
}

function statOf(pid: number): readonly string[] | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  } catch {
    return undefined
  }
}

function parentOf(pid: number): number {
  const parent = Number(statOf(pid)?.[1])
  expect(parent).toBeGreaterThan(1)
  return parent
}

function isRunning(pid: number): boolean {
  const state = statOf(pid)?.[0]
  return state !== undefined && state !== 'Z'
}

describe('an external client', () => {
  it.skipIf(ONLY_LONG)(`pauses and resumes the guest through QMP${ONLY_LONG}`, async () => {
    const kit = await makeFaultKit()
    const monitor = `mycelium-test-${randomUUID()}`
    const active = kit.cluster.startHost('active', {
      deviceArguments: [
        '-chardev',
        `socket,id=other,path=${monitor},abstract=on,server=on,wait=off`,
        '-mon',
        'chardev=other,mode=control',
      ],
    })
    const standby = kit.cluster.startHost('backup')
    await active.until(() => active.firstTick, kit.signal)
    await kit.protect(active, standby)
    const socket = connect(`\0${monitor}`)
    onTestFinished(() => {
      socket.destroy()
    })
    const qmp = await connectQmp({ socket })
    const isTold = (): boolean => active.status.some((text) => text.includes('externally'))
    while (!isTold()) {
      // An external pause goes unnoticed while a checkpoint has the guest paused, so retry.
      const { tick = 0 } = active.lastTick ?? {}
      await qmp.execute('stop')
      await active.until(() => isTold() || (active.lastTick?.tick ?? 0) > tick + 5, kit.signal)
    }
    // Checkpoints would resume the guest. The one in progress finishes, and the guest stays paused.
    const atPause = active.lastTick?.tick
    const { status } = await qmp.execute('query-status')
    expect(status).toBe('paused')
    await qmp.execute('cont')
    await ticks(active, 20, kit.signal)
    expect(active.lastTick?.tick).toBeGreaterThan(atPause ?? 0)
    killHost(active)
    await standby.until(() => standby.firstTick, kit.signal)
    expect(standby.guestErrors).toBe(0)
  })
})
