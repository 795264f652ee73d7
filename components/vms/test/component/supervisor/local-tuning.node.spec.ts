import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished, vi } from 'vitest'
import { FailedStarts, refusalIn } from '../../../src/component/offer/failed-starts.ts'
import type { HostState } from '../../../src/host-protocol/host-wire.ts'
import type { VmTuning } from '../../../src/schemas/tuning.ts'
import { LocalTuning } from '../../../src/component/supervisor/local-tuning.ts'
import { allowedCpusIn, hugePartIn } from '../../../src/core/supervisor/host-tuning.ts'
import { someVm } from '../../some-vm.ts'

const cpusOf = (id: number): number[] => allowedCpusIn(readFileSync(`/proc/${id}/status`, 'utf8'))
const ALL = cpusOf(process.pid)

/** Runs one check of guests whose QEMU is a process with a single thread. */
async function check(tuning: VmTuning, roles: readonly HostState['role'][]) {
  const guests = roles.map((role, index) => {
    const child = spawn('/bin/cat')
    onTestFinished(() => void child.kill())
    const vm = someVm({ name: `${index}`, id: `${index}`, tuning })
    return { vm, state: { role, text: '' }, qemuPid: child.pid!, vcpuThreads: [child.pid!] }
  })
  const clock = createVirtualClock()
  const reports = new FailedStarts(clock, 'untuned')
  const hosts = new Map(guests.map((guest) => [guest.vm.name, { ...guest, pid: undefined }]))
  await new LocalTuning(clock, reports).reconcile(
    guests.map(({ vm }) => vm),
    hosts,
  )
  return guests.map(({ vm, qemuPid }) => ({
    cpus: cpusOf(qemuPid),
    report: refusalIn(reports.details, vm, 'untuned'),
  }))
}

it('each running guest gets a CPU of its own, and a surplus standby is reported', async () => {
  const roles = ['backup' as const, ...ALL.map(() => 'active' as const)]
  expect(await check({ cpuPinning: true }, roles)).toEqual([
    { cpus: ALL, report: expect.stringContaining('lower cpuCores') },
    ...ALL.toReversed().map((cpu) => ({ cpus: [cpu] })),
  ])
})

it('a missing taskset is reported', async ({ skip }) => {
  skip(ALL.length < 2, 'it needs two CPUs')
  vi.stubEnv('PATH', '/nonexistent')
  onTestFinished(() => void vi.unstubAllEnvs())
  const report: unknown = expect.stringContaining('util-linux')
  expect(await check({ cpuPinning: true }, ['active'])).toEqual([{ cpus: ALL, report }])
})

it('memory without huge pages is reported', async () => {
  const report: unknown = expect.stringMatching(/^none of its memory has huge pages. To do/)
  expect(await check({ hugePages: true }, ['active'])).toEqual([{ cpus: ALL, report }])
})

it('the huge pages of other mappings do not count', () => {
  const mapping = (mode: string, size: number, huge: number): string =>
    `0-1 ${mode} 0 00:00 0 \nSize:  ${size} kB\nRss:  4 kB\nAnonHugePages:  ${huge} kB\n`
  const others = mapping('rwxp', 8_192, 8_192) + mapping('rw-p', 18_192, 4_096)
  expect(hugePartIn(others + mapping('rw-p', 8_192, 2_048), 8)).toBe(0.25)
})
