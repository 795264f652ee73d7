/** Reads the traits that distinguish arm64 hosts with KVM. */
import { createHash } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type ArmTraits, findRegisterIds, gicVersionsFor } from '../core/probe/arm-hosts.ts'
import type { HostProcessor } from '../core/probe/host-abilities.ts'
import type { QmpClient } from '../qemu/qmp-client.ts'

/** The file with a CPU's vendor, part and revision, to which a guest's kernel adapts itself. */
const MIDR_FILE = 'regs/identification/midr_el1'
/** 64 bits are enough to tell a few kernels apart. */
const DIGEST_CHARS = 16

/** @param qmp - a connection to a QEMU that has KVM and no machine */
export async function readArmProcessor(
  qmp: Pick<QmpClient, 'execute'>,
  cpuDirectory: string = '/sys/devices/system/cpu',
): Promise<HostProcessor> {
  const readMidr = async (cpu: string): Promise<string> =>
    (await readFile(join(cpuDirectory, cpu, MIDR_FILE), 'utf8')).trim()
  const maker = await readMidr('cpu0')
  const cpus = (await readdir(cpuDirectory)).filter((name) => /^cpu\d+$/.test(name))
  // A CPU that is offline has no such file, and runs no guest.
  const midrs = await Promise.all(cpus.map((cpu) => readMidr(cpu).catch(() => maker)))
  const gics = await qmp.execute('query-gic-capabilities')
  const gicVersions = gicVersionsFor(1).filter((wanted) =>
    gics.some(({ version, kernel }) => kernel && version === wanted),
  )
  return { maker, features: [], arm: { gicVersions, coreKinds: [...new Set(midrs)].sort() } }
}

/** Summarises the system registers in a guest's device state; empty if it has none. */
export function registersIn(state: Uint8Array): Pick<ArmTraits, 'registers'> {
  const ids = findRegisterIds(state)
  if (ids === undefined) return {}
  const digest = createHash('sha256').update(ids.join()).digest('hex').slice(0, DIGEST_CHARS)
  return { registers: { count: ids.length, digest } }
}
