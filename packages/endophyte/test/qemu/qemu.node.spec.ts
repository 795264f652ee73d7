import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseGuestTick } from '@mycelium/images'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { beforeAll, expect, test, vi } from 'vitest'
import { joinStream } from '../../src/core/qemu/migration-stream.ts'
import { QmpLostError } from '../../src/errors.ts'
import { HangCheck } from '../../src/qemu/hang-check.ts'
import { copyMemory, makeGuest, MEMORY_BYTES, prepareHost, procNumber } from './guest-harness.ts'

let host: Awaited<ReturnType<typeof prepareHost>>
beforeAll(async () => {
  host = await prepareHost()
})

test('a guest boots, ticks without errors, and takes commands', async () => {
  await using guest = await makeGuest(host)
  const ready = guest.line(/^READY /)
  await guest.qemu.start()
  expect(guest.qemu.vcpuThreads).toHaveLength(1)
  expect(readdirSync(`/proc/${guest.qemu.pid}/task`)).toContain(String(guest.qemu.vcpuThreads[0]))
  await guest.qemu.cont()
  expect(await ready).toBe('READY mib 64 pages 400 tick 20 seed 1')
  const early = parseGuestTick(await guest.line(/^tick \d*5 /))
  const later = parseGuestTick(await guest.line(/^tick \d*0 /))
  expect(later).toMatchObject({ tick: (early?.tick ?? 0) + 5, errors: 0 })
  expect(later?.pages).toBe((early?.pages ?? 0) + 5 * 400)
  expect(guest.lines.filter((line) => line.startsWith('load:'))).toEqual([])
  guest.qemu.type('corrupt\n')
  expect(parseGuestTick(await guest.line(/ err [1-9]/))?.errors).toBe(1)
})

test('guest memory is one mapping of the given file', async () => {
  await using guest = await makeGuest(host)
  await guest.qemu.start()
  const { ino } = await guest.memory.stat()
  const maps = await readFile(`/proc/${guest.qemu.pid}/maps`, 'utf8')
  const ours = maps.split('\n').filter((line) => line.split(/\s+/)[4] === String(ino))
  expect(ours).toHaveLength(1)
  const [from = '', to = ''] = (ours[0] ?? '').split(' ', 1)[0]?.split('-') ?? []
  expect(Number.parseInt(to, 16) - Number.parseInt(from, 16)).toBe(MEMORY_BYTES)
})

test('pausing and resuming 100 times leaks nothing and does not affect the guest', async () => {
  await using guest = await makeGuest(host)
  await guest.qemu.start()
  await guest.qemu.cont()
  await guest.line(/^tick /)
  const descriptors = (): number => readdirSync(`/proc/${guest.qemu.pid}/fd`).length
  const ours = (): number => readdirSync('/proc/self/fd').length
  const save = async (): Promise<Uint8Array> => {
    const { stopped, state } = guest.qemu.stopAndSaveState()
    await stopped
    const bytes = await state
    await guest.qemu.cont()
    return bytes
  }
  for (let index = 0; index < 10; index++) await save()
  const before = { qemu: descriptors(), ours: ours() }
  const memory = (): number => procNumber(`/proc/${guest.qemu.pid}/status`, 'RssAnon')
  const lengths = new Set<number>()
  // Leaking 100 states would add 3 MB in every round. QEMU can also grow once by about 2 MiB,
  // perhaps from a huge page, so the measurement is repeated once.
  let grown = Infinity
  for (let round = 0; round < 2 && grown >= 2_048; round++) {
    const memoryBefore = memory()
    for (let index = 0; index < 100; index++) {
      lengths.add((await save()).length)
      if (index % 20 === 0) await guest.line(/^tick /)
    }
    grown = memory() - memoryBefore
  }
  expect({ qemu: descriptors(), ours: ours() }).toEqual(before)
  expect(grown).toBeLessThan(2_048)
  expect(lengths.size).toBe(1)
  // A guest that was stopped twice needs to be continued only once.
  await guest.qemu.stopAndSaveState().state
  await save()
  expect(guest.qemu.pausedByOther).toBe(false)
  expect(parseGuestTick(await guest.line(/^tick /))?.errors).toBe(0)
})

test('a second QEMU resumes from header, state and memory, and can reboot', async () => {
  await using active = await makeGuest(host)
  await using standby = await makeGuest(host, { role: 'wait' })
  await standby.qemu.start()
  await active.qemu.start()
  await active.qemu.cont()
  await active.line(/^tick /)
  const head = await active.qemu.saveHead()
  expect(await active.qemu.saveHead()).toEqual(head) // Saving the head is repeatable.
  await active.line(/^tick \d*0 /) // The guest keeps running after the head was saved.
  const state = await active.qemu.stopAndSaveState().state
  copyMemory(active, standby)
  await active.qemu.stop()
  const last = parseGuestTick(active.lines.at(-1) ?? '')
  const next = standby.line(/^tick /)
  await standby.qemu.load(joinStream(head, state))
  await standby.qemu.cont()
  const resumed = parseGuestTick(await next)
  expect(resumed?.errors).toBe(0)
  // A line that the pause cut in two is complete on neither console.
  expect((resumed?.tick ?? 0) - (last?.tick ?? 0)).toBeOneOf([1, 2])
  const later = parseGuestTick(await standby.line(/^tick \d*0 /))
  expect(later?.errors).toBe(0)
  const reset = standby.event('reset')
  const ready = standby.line(/^READY /)
  standby.qemu.type('reboot\n')
  expect(await reset).toEqual({ guest: true, reason: 'guest-reset' })
  await ready
})

test('the guest reports memory corruption that it detects', async () => {
  await using guest = await makeGuest(host, { load: { corruptAtTick: 5, seed: 3 } })
  await guest.qemu.start()
  await guest.qemu.cont()
  const first = parseGuestTick(await guest.line(/^tick \d+ err [1-9]/))
  expect(first?.errors).toBe(1)
  expect(first?.tick).toBeGreaterThan(5)
})

// The test of the second QEMU covers a reboot.
test.each([
  ['poweroff', 'shutdown', 'guest-shutdown'],
  ['panic', 'reset', 'guest-reset'],
] as const)('guest %s emits an event', async (how, event, reason) => {
  await using guest = await makeGuest(host, { load: { exit: { how, atTick: 3 } } })
  await guest.qemu.start()
  const happened = guest.event(event)
  await guest.qemu.cont()
  expect(await happened).toEqual({ guest: true, reason })
  if (event === 'reset') return
  // QEMU keeps running, and the guest can be saved but not resumed.
  expect((await guest.qemu.qmp.execute('query-status')).status).toBe('shutdown')
  expect((await guest.qemu.stopAndSaveState().state).length).toBeGreaterThan(0)
  await expect(guest.qemu.cont()).rejects.toMatchObject({ code: 'ERR_ENDOPHYTE_PAUSED' })
})

test('does not resume a guest that was paused externally', async () => {
  await using guest = await makeGuest(host)
  await guest.qemu.start()
  await guest.qemu.cont()
  await guest.line(/^tick /)
  const paused = guest.event('paused')
  await guest.qemu.qmp.execute('stop')
  await paused
  expect(guest.qemu.pausedByOther).toBe(true)
  await expect(guest.qemu.cont()).rejects.toMatchObject({ code: 'ERR_ENDOPHYTE_PAUSED' })
  const { stopped, state } = guest.qemu.stopAndSaveState()
  await expect(stopped).rejects.toMatchObject({ code: 'ERR_ENDOPHYTE_PAUSED' })
  await expect(state).rejects.toMatchObject({ code: 'ERR_ENDOPHYTE_PAUSED' })
  const resumed = guest.event('resumed')
  await guest.qemu.qmp.execute('cont')
  await resumed
  await guest.qemu.stopAndSaveState().state
  await guest.qemu.cont()
  await guest.line(/^tick /)
})

test('an unloadable stream fails with a coded error, and QEMU exits', async () => {
  await using active = await makeGuest(host)
  await active.qemu.start()
  const head = await active.qemu.saveHead()
  const state = await active.qemu.stopAndSaveState().state
  await using standby = await makeGuest(host, { role: 'wait' })
  await standby.qemu.start()
  const stream = joinStream(head, state)
  const failed = standby.qemu.load(stream.subarray(0, stream.length - 1_000))
  await expect(failed).rejects.toMatchObject({ code: 'ERR_ENDOPHYTE_MACHINE_STATE', doing: 'load' })
  await standby.qemu.exited
  await using other = await makeGuest(host)
  await other.qemu.start()
  await expect(other.qemu.load(stream)).rejects.toMatchObject({
    reason: 'this QEMU does not wait for a state',
  })
})

test('a warning of QEMU is neither a refusal of a state nor the reason for one', async () => {
  const machine = { deviceArguments: ['-global', 'no-device.size=1'] }
  await using refusing = await makeGuest(host, { role: 'wait', machine })
  await refusing.qemu.start()
  await expect(refusing.qemu.load(new Uint8Array(64))).rejects.toMatchObject({
    reason: expect.stringMatching(/^\S+ Not a migration stream\n.*warning: global/s) as string,
  })
  await using killed = await makeGuest(host, { role: 'wait', machine })
  await killed.qemu.start()
  process.kill(killed.qemu.pid, 'SIGKILL')
  await expect(killed.qemu.load(new Uint8Array(64))).rejects.toBeInstanceOf(QmpLostError)
})

test('QEMU killed externally: reports the exit and rejects further calls', async () => {
  await using guest = await makeGuest(host)
  await guest.qemu.start()
  await guest.qemu.cont()
  const exited = guest.event('exited')
  process.kill(guest.qemu.pid, 'SIGKILL')
  expect(await exited).toEqual({ signal: 'SIGKILL' })
  expect(() => guest.qemu.qmp).toThrow('QEMU is gone')
  expect(() => guest.qemu.stopAndSaveState()).toThrow('QEMU is gone')
  await expect(guest.qemu.cont()).rejects.toMatchObject({ code: 'ERR_ENDOPHYTE_CLOSED' })
  await expect(guest.qemu.start()).rejects.toMatchObject({ code: 'ERR_ENDOPHYTE_CLOSED' })
})

test('a guest that shuts down during a pause fails with ERR_ENDOPHYTE_PAUSED', async () => {
  for (const atTick of shortOrLong([3], [3, 7])) {
    await using guest = await makeGuest(host, { load: { exit: { how: 'poweroff', atTick } } })
    await guest.qemu.start()
    await guest.qemu.cont()
    await guest.line(/^tick /)
    const pauseForEver = async (): Promise<never> => {
      for (;;) {
        await guest.qemu.stopAndSaveState().state
        await guest.qemu.cont()
      }
    }
    await expect(pauseForEver()).rejects.toMatchObject({ code: 'ERR_ENDOPHYTE_PAUSED' })
  }
})

test('QEMU killed during a pause request: both promises reject, and nothing else', async () => {
  await using guest = await makeGuest(host)
  await guest.qemu.start()
  await guest.qemu.cont()
  process.kill(guest.qemu.pid, 'SIGSTOP') // This keeps it from answering either command.
  const { stopped, state } = guest.qemu.stopAndSaveState()
  process.kill(guest.qemu.pid, 'SIGKILL')
  const lost = { code: 'ERR_ENDOPHYTE_QMP_LOST' }
  await expect(stopped).rejects.toMatchObject(lost)
  await expect(state).rejects.toMatchObject(lost)
})

test('QEMU that is stopped by a signal counts as hung until it is continued', async () => {
  await using guest = await makeGuest(host)
  await guest.qemu.start()
  const check = new HangCheck(guest.qemu, () => false)
  const patience = { timeout: 60_000, interval: 1 }
  process.kill(guest.qemu.pid, 'SIGSTOP')
  await vi.waitUntil(() => check.isHung(true), patience)
  process.kill(guest.qemu.pid, 'SIGCONT')
  await guest.qemu.qmp.execute('query-status')
  expect(await check.isHung(false)).toBe(false)
})

test('QEMU that is paused on purpose does not count as hung', async () => {
  await using guest = await makeGuest(host)
  await guest.qemu.start()
  let isPaused = false
  const check = new HangCheck(guest.qemu, () => isPaused)
  process.kill(guest.qemu.pid, 'SIGSTOP')
  await vi.waitUntil(() => check.isHung(true), { timeout: 60_000, interval: 1 })
  isPaused = true
  expect(await check.isHung(true)).toBe(false)
  isPaused = false
  expect(await check.isHung(true), 'the count starts again').toBe(false)
})

test('QEMU that does not start says why', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-test-'))
  try {
    const kernelPath = join(folder, 'no-kernel')
    await using missing = await makeGuest(host, { kernelPath })
    await expect(missing.qemu.start()).rejects.toMatchObject({ code: 'ENOENT' })
    await writeFile(kernelPath, 'this is no kernel')
    await using bad = await makeGuest(host, { kernelPath })
    await expect(bad.qemu.start()).rejects.toMatchObject({
      code: 'ERR_ENDOPHYTE_QEMU_START',
      output: expect.stringContaining('kernel') as string,
    })
  } finally {
    await rm(folder, { recursive: true })
  }
})

test('stopping before, during and after the start leaks nothing', async () => {
  const before = readdirSync('/proc/self/fd').length
  const unused = await makeGuest(host)
  await unused.qemu.stop()
  await expect(unused.qemu.start()).rejects.toMatchObject({ code: 'ERR_ENDOPHYTE_CLOSED' })
  await unused[Symbol.asyncDispose]()
  const reason = new Error('enough')
  const aborted = await makeGuest(host)
  const controller = new AbortController()
  const starting = aborted.qemu.start({ signal: controller.signal })
  controller.abort(reason)
  await expect(starting).rejects.toBe(reason)
  await aborted[Symbol.asyncDispose]()
  const early = await makeGuest(host)
  const refused = expect(early.qemu.start()).rejects.toMatchObject({
    code: expect.stringMatching(/^ERR_ENDOPHYTE_/) as string,
  })
  await early.qemu.stop()
  await refused
  expect(() => early.qemu.qmp).toThrow('QEMU is gone')
  await early[Symbol.asyncDispose]()
  const twice = await makeGuest(host)
  await twice.qemu.start()
  const { pid } = twice.qemu
  await Promise.all([twice.qemu.stop(), twice.qemu.stop()])
  await expect(stat(`/proc/${pid}`)).rejects.toMatchObject({ code: 'ENOENT' })
  await twice[Symbol.asyncDispose]()
  expect(readdirSync('/proc/self/fd').length).toBe(before)
})

test('an unprivileged QEMU can run, save and resume a guest', async ({ skip }) => {
  skip(process.getuid?.() !== 0, 'only root can give QEMU another user')
  // This is Debian's `nobody`, who cannot enter the cache directory with the kernel and initrd.
  const user = { uid: 65_534, gid: 65_534 }
  await using guest = await makeGuest(host, { user })
  await guest.qemu.start()
  expect(procNumber(`/proc/${guest.qemu.pid}/status`, 'Uid')).toBe(user.uid)
  expect(procNumber(`/proc/${guest.qemu.pid}/status`, 'Seccomp')).toBe(2)
  await guest.qemu.cont()
  await guest.line(/^tick /)
  expect((await guest.qemu.saveHead()).length).toBeGreaterThan(100_000)
  expect((await guest.qemu.stopAndSaveState().state).length).toBeGreaterThan(1_000)
  await guest.qemu.cont()
  await guest.line(/^tick /)
})
