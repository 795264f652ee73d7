/** The part `loader`: a system boots by BIOS and by UEFI, is taken over, and reboots. */
import assert from 'node:assert/strict'
import { check } from './check.ts'
import { Daemon } from './daemon.ts'
import { name, Network, wait } from './network.ts'

const DRIFT_MS_MAX = 1_000

export async function tryOwnLoader(): Promise<void> {
  using gateway = new Daemon('loader-gateway', 'root', ['gateway: 10.77.0.1/24', 'vms: false'])
  using one = new Daemon('loader-one', 'root', [])
  using two = new Daemon('loader-two', 'root', [])
  const network = new Network(gateway, [one, two])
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
  await network.form()
  for (const firmware of ['uefi', 'bios']) {
    const isOk = await check(`${firmware}: a system survives a takeover, and reboots`, async () => {
      await network.createVm(firmware, ['--boot', firmware])
      const behindMs = await prints('boot 1 clean 0')
      const found = await (await network.active()).command('vm.verify', { name })
      assert.equal(found.differingPagesMax, 0)
      await gateway.command('vm.failover', { name })
      const driftMs = (await prints('boot 1 clean 0')) - behindMs
      if (firmware === 'uefi') {
        console.log(`KVM's clock has lost ${Math.round(driftMs)} ms, read in steps of 200`)
        assert(Math.abs(driftMs) < DRIFT_MS_MAX)
      }
      await gateway.command('vm.reboot', { name })
      await prints('boot 2 clean 1')
    })
    if (!isOk) await network.describe()
    await gateway.command('vm.stop', { name, force: true })
    await gateway.command('vm.delete', { name })
  }
}
