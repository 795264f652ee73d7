/**
 * Measures what one more idle project adds to two machines in namespaces: the difference between
 * their totals with and without it. The mapped system counts once for each machine, so it is
 * printed apart. A project is nginx with a volume and no limits. It needs root, gcc and curl.
 * A further one with `--survive disk` shows what that mode reserves.
 *
 * `BENCH_SECONDS` is the wait before each measurement, `BENCH_MIB` the size of all files that pass,
 * `BENCH_PROJECTS` the number of projects, and `BENCH_CODE_MIB` the limit on translated code.
 */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { DrillLan, DrillNode } from '@mycelium/drills/testing'
import { benchNumber } from '@mycelium/test-support/bench-settings'
import { median } from '@mycelium/test-support/statistics'
import { capTranslatedCode } from './density/capped-qemu.ts'
import { type IdleUse, measureIdle, type Role, ROLES } from './density/idle-use.ts'
import { figure, type LanFiles, onLan } from './lan/kit.ts'
import { FileServer } from './load/file-server.ts'

const MIB = 2 ** 20
const WAIT_MS = benchNumber('SECONDS', 300) * 1_000
const PASSED_BYTES = benchNumber('MIB', 450) * MIB
const PROJECTS = benchNumber('PROJECTS', 2)
const CODE_MEBIBYTES = benchNumber('CODE_MIB', 128)
/** Each file is uploaded and downloaded. */
const FILES = 6
/** Machines without a project have nothing to give back, so they need no long wait. */
const EMPTY_WAIT_MS = Math.min(WAIT_MS / 10, 30_000)

/** The measurements without and with the last project, and the machines of that project. */
interface Addition {
  readonly before: IdleUse
  readonly after: IdleUse
  readonly nodes: Readonly<Record<Role, DrillNode>>
}

function memoryFigures(title: string, { before, after, nodes }: Addition): object[] {
  return ROLES.flatMap((role) => {
    const added = (bytesIn: (use: IdleUse) => number): number =>
      (bytesIn(after) - bytesIn(before)) / MIB
    const parts = {
      guest: added(({ bytes }) => bytes[role].guest),
      QEMU: added(({ bytes }) => bytes[role].qemu),
      'host process': added(({ bytes }) => bytes[role].host),
      daemon: added(({ daemonBytes }) => daemonBytes.get(nodes[role]) ?? Number.NaN),
    }
    const all = Object.values(parts).reduce((sum, part) => sum + part)
    const name = `${title}, ${role}`
    const translated = added(({ bytes }) => bytes[role].translated)
    return [
      figure(`${name}: all memory`, 'MiB', [all], 'its guest', [parts.guest]),
      ...Object.entries(parts).map(([part, mebibytes]) =>
        figure(`${name}: ${part}`, 'MiB', [mebibytes], 'all memory', [all]),
      ),
      figure(`${name}: translated code, besides`, 'MiB', [translated], 'its limit', [
        CODE_MEBIBYTES,
      ]),
    ]
  })
}

function systemFigure({ after: { bytes, activeMachineCount } }: Addition): object {
  const mebibytes = bytes.active.system / activeMachineCount / MIB
  const guests = bytes.active.guest / PROJECTS / MIB
  return figure('the mapped system, once for each machine', 'MiB', [mebibytes], 'a guest', [guests])
}

function rateFigures({ before, after }: Addition): object[] {
  const rate = (name: string, unit: string, of: (use: IdleUse) => readonly number[]): object => {
    const added = of(after).map((value) => value - median(of(before)))
    return figure(name, unit, added, 'in total', of(after))
  }
  // Each project has its own processes, and their mean is less noisy than a difference.
  const meanRate = (name: string, totals: readonly number[]): object => {
    const means = totals.map((total) => total / PROJECTS)
    return figure(name, 'ms/s', means, 'in total', totals)
  }
  return [
    rate('idle traffic, both directions', 'kB/s', ({ traffic }) => traffic),
    meanRate('idle CPU time: host processes', after.processor.host),
    meanRate('idle CPU time: QEMU', after.processor.qemu),
    rate('idle CPU time: daemons', 'ms/s', ({ processor }) => processor.daemon),
  ]
}

/** Returns the MiB that each host of a project reserves for it. */
async function reservedFor({ nodes: [at] }: DrillLan, name: string): Promise<number[]> {
  const { vm } = await at.command('vm.show', { name, withUsage: true })
  return vm.hostMemory?.hosts.map(({ reservedMebibytes }) => reservedMebibytes) ?? []
}

async function measure(lan: DrillLan, { folder }: LanFiles): Promise<object[]> {
  const names = Array.from({ length: PROJECTS - 1 }, (_, index) => `other-${index + 1}`)
  const deploy = (name: string): Promise<FileServer> =>
    FileServer.deploy({ lan, folder, name, survive: 'memory' })
  for (const name of names) await deploy(name)
  const before = await measureIdle(lan, names, names.length > 0 ? WAIT_MS : EMPTY_WAIT_MS)
  const server = await deploy('last')
  const measureAddition = async (): Promise<Addition> => {
    const after = await measureIdle(lan, [...names, 'last'], WAIT_MS)
    return { before, after, nodes: { active: server.active, standby: server.standby } }
  }
  const idle = await measureAddition()
  const replicated = await reservedFor(lan, 'last')
  for (let file = 0; file < FILES; file++) {
    await server.upload(`${file}`, Math.ceil(PASSED_BYTES / FILES))
    await server.download(`${file}`)
  }
  const afterFiles = await measureAddition()
  await FileServer.deploy({ lan, folder, name: 'cold', survive: 'disk' })
  await delay(WAIT_MS)
  const cold = await reservedFor(lan, 'cold')
  return [
    ...memoryFigures('idle', idle),
    ...memoryFigures('after files', afterFiles),
    figure('idle, reserved with --survive disk', 'MiB', cold, '--survive memory', replicated),
    systemFigure(idle),
    ...rateFigures(idle),
  ]
}

export async function bench(): Promise<readonly object[]> {
  const programFolder = mkdtempSync(join(tmpdir(), 'bench-density-'))
  chmodSync(programFolder, 0o711) // QEMU runs as another user.
  try {
    await capTranslatedCode(programFolder, CODE_MEBIBYTES)
    return await onLan(measure)
  } finally {
    rmSync(programFolder, { recursive: true })
  }
}
