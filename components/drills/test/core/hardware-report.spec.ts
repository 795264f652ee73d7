import { expect, it } from 'vitest'
import {
  describeHardwareReport,
  type HardwareReport,
  publicReport,
} from '../../src/core/hardware-report.ts'

const REPORT: HardwareReport = {
  version: '0.1.0',
  seconds: 48,
  machine: {
    ...{ architecture: 'x86_64', cpuModel: 'Intel(R) Core(TM) i5-8259U CPU @ 2.30GHz' },
    ...{ cpus: 8, memoryMebibytes: 15_900, loadAverage: 0.25, isRoot: true },
    ...{ system: 'ubuntu 24.04', kernel: '6.8.0-51' },
    networkCards: [{ driver: 'e1000e', megabitsPerSecond: 1_000, mtu: 1_500, isWireless: false }],
  },
  guests: { qemu: '8.2.2', accelerator: 'kvm', tier: 'async' },
  disk: { fileSystem: 'ext4', bus: 'nvme', syncs: 200, syncMsMedian: 1.5, syncMsMax: 9 },
  links: [{ megabitsPerSecond: 930, plainTcpMegabitsPerSecond: null, rttMs: 0.4, paths: 1 }],
  takeover: {
    ...{ isBetweenMembers: false, accelerator: 'kvm', guestMebibytes: 256 },
    ...{ silenceMs: 120, lagMsMedian: 3 },
  },
  pause: {
    ...{ accelerator: 'kvm', tier: 'async', guestMebibytes: 256, checkpoints: 100 },
    ...{ dirtyPagesMedian: 2_000, pauseMsMedian: 2.5, pauseMsP99: 7 },
  },
  reboots: [{ lease: 3_100, volume: 240, 'first answer': 0 }],
  missing: [{ part: 'takeover', reason: 'no-second-host' }],
}

/** Adds a field to every object, and replaces every text and number outside `missing`. */
function tainted(value: unknown, text: string, isKept = false): unknown {
  if (Array.isArray(value)) return value.map((one) => tainted(one, text, isKept))
  if (typeof value !== 'object' || value === null)
    return isKept || typeof value === 'boolean' ? value : text
  const entries = Object.entries(value).map(([name, one]) => [
    name,
    tainted(one, text, isKept || name === 'missing'),
  ])
  return { ...Object.fromEntries(entries), name: text }
}

it('keeps every listed field', () => {
  expect(publicReport(REPORT)).toEqual(REPORT)
})

it('drops fields that are not listed, and values of another form', () => {
  const text = JSON.stringify(publicReport(tainted(REPORT, 'at nuc-1:7752') as HardwareReport))
  expect(text).not.toMatch(/nuc-1|"name"/)
})

it.each([
  ['6.1.0-37-amd64', '6.1.0-37'],
  ['6.12.25+rpt-rpi-2712', '6.12.25'],
  ['6.6.1-annas-laptop', '6.6.1'],
  ['6.6.1-2ndfloor', '6.6.1'],
])('keeps only the numbers of the kernel %s', (kernel, kept) => {
  const { machine } = publicReport({ ...REPORT, machine: { ...REPORT.machine, kernel } })
  expect(machine.kernel).toBe(kept)
})

it('says what was measured where, and what was not', () => {
  expect(describeHardwareReport(REPORT)).toEqual([
    'pause     2.5 ms per checkpoint, 99 % of 100 below 7 ms (kvm, async)',
    'link      930 Mbit/s, round trip 0.4 ms',
    'disk      1.5 ms per sync, 9 ms at most of 200',
    'takeover  the guest was silent for 120 ms, between two processes on this machine',
    'reboot    3.3 s: lease 3.1, volume 0.2, first answer 0.0',
    'missing   takeover between members: there are no two members that can host one more guest',
  ])
})
