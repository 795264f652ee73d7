/** The parts `uefi` and `bios`: a system boots by that firmware, is taken over, and reboots. */
import assert from 'node:assert/strict'
import { check } from './check.ts'
import type { Hosts } from './hosts.ts'
import { name, wait } from './network.ts'

const DRIFT_MS_MAX = 1_000

export async function tryOwnLoader(firmware: 'uefi' | 'bios', hosts: Hosts): Promise<void> {
  const { network, gateway, verify } = hosts
  /** Waits for the guest's counts, and returns by how many milliseconds KVM's clock is behind. */
  const prints = async (counts: string): Promise<number> => {
    let lines: readonly string[] = []
    await network.waitProtected()
    await wait(counts, async () => {
      lines = (await gateway.command('vm.console', { name })).lines
      return lines.some((line) => line.includes(counts)) ? undefined : lines.join('\n')
    })
    return performance.now() - Number(lines.findLast((line) => /^0x\w{16}$/.test(line))) / 1e6
  }
  const isOk = await check(`${firmware}: a system survives a takeover, and reboots`, async () => {
    await network.createVm(firmware, ['--boot', firmware])
    const behindMs = await prints('boot 1 clean 0')
    await verify()
    await gateway.command('vm.failover', { name })
    const driftMs = (await prints('boot 1 clean 0')) - behindMs
    if (firmware === 'uefi') {
      console.log(`KVM's clock has lost ${Math.round(driftMs)} ms, read in steps of 200`)
      assert(Math.abs(driftMs) < DRIFT_MS_MAX)
    }
    await verify()
    await gateway.command('vm.reboot', { name })
    await prints('boot 2 clean 1')
  })
  if (!isOk) await network.describe()
  await gateway.command('vm.stop', { name, force: true })
  await gateway.command('vm.delete', { name })
}
