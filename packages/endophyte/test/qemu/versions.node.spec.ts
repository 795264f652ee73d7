/** Tests replication between different versions of QEMU. */
import { spawnSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseGuestTick } from '@mycelium/images'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { joinStream } from '../../src/core/qemu/migration-stream.ts'
import { probeQemu, type QemuProbe } from '../../src/qemu/probe.ts'
import { makeGuestHosts, tickOf } from '../guest-hosts.ts'
import { whyNoTap } from '../network/network-kit.ts'
import { downloadThroughTakeovers } from '../network/transfer.ts'
import { WHY_NO_REPORTER } from '../page-reporter.ts'
import { until } from '../process-kit.ts'
import { makeReportingHosts, reportThroughTakeovers } from '../reporting-hosts.ts'
import { copyMemory, makeGuest, prepareHost } from './guest-harness.ts'

/** This allows for emulation on a busy machine. */
const BOOT_MS_MAX = 60_000
const folder = mkdtempSync(join(tmpdir(), 'mycelium-versions-'))
let host: Awaited<ReturnType<typeof prepareHost>>
/** The QEMU of Debian 13, if it can be downloaded. */
let other: QemuProbe | undefined
let why = ''

beforeAll(async () => {
  chmodSync(folder, 0o755) // QEMU runs as another user
  host = await prepareHost()
  const script = fileURLToPath(import.meta.resolve('@mycelium/test-support/fetch-qemu'))
  const qemu = join(folder, 'qemu')
  const { status, stderr } = spawnSync(process.execPath, [script, qemu], { encoding: 'utf8' })
  why = stderr.trim()
  if (status === 0) other = await probeQemu({ searchPath: qemu })
})
afterAll(() => {
  rmSync(folder, { recursive: true, force: true })
})

describe('a guest with two vCPUs resumes', () => {
  test.for([
    ['a newer', false],
    ['an older', true],
  ] as const)('under %s QEMU', async ([, isBack], { skip }) => {
    if (other === undefined) return skip(why)
    const [from, to] = isBack ? [other, host.probe] : [host.probe, other]
    await using active = await makeGuest({ ...host, probe: from }, { vcpus: 2 })
    await using standby = await makeGuest({ ...host, probe: to }, { vcpus: 2, role: 'wait' })
    await standby.qemu.start()
    await active.qemu.start()
    await active.qemu.cont()
    await active.line(/^tick /)
    const head = await active.qemu.saveHead()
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
  })
})

test('a card with offloads resumes under a newer QEMU, and then an older', async ({ skip }) => {
  if (other === undefined) return skip(why)
  const whyNoNetwork = whyNoTap()
  if (whyNoNetwork) return skip(whyNoNetwork)
  await downloadThroughTakeovers([host.probe, other, host.probe])
})

test('a guest that reports pages resumes under an older QEMU, and then a newer', async ({
  skip,
}) => {
  if (other === undefined) return skip(why)
  if (WHY_NO_REPORTER) return skip(WHY_NO_REPORTER)
  await reportThroughTakeovers(await makeReportingHosts([other, host.probe, other]))
})

test('a standby rejects the state of another machine type, and accepts a matching one', async ({
  skip,
}) => {
  if (other === undefined) return skip(why)
  const newer = other
  const { machineType } = host.probe
  const [first, second, third] = await makeGuestHosts({
    ids: ['first', 'second', 'third'],
    // As in the first release, each host uses the newest machine type of its own QEMU.
    qemuOf: (id) => {
      if (id === 'first') return host.probe
      return id === 'second' ? newer : { ...newer, machineType }
    },
  })
  if (!first || !second || !third) throw new Error('there are three hosts')
  await Promise.all([second.host.startStandby(), third.host.startStandby()])
  await first.host.startActive()
  first.host.setPeers([second.id])
  const code = 'ERR_ENDOPHYTE_OTHER_MACHINE'
  expect(await second.host.ended).toMatchObject({ code, machineType })
  first.host.setPeers([third.id])
  await until(
    () => first.told['in-sync']?.members.join() === third.id,
    'it is protected',
    BOOT_MS_MAX,
  )
  await until(() => tickOf(first) !== undefined, 'it has booted', BOOT_MS_MAX)
  process.kill(first.told.machine?.pid ?? 0, 'SIGKILL')
  await until(() => tickOf(third) !== undefined, 'it goes on', BOOT_MS_MAX)
  expect(tickOf(third)?.errors).toBe(0)
})
