import { expect } from 'vitest'
import { emulatedPlatform } from '../../src/core/probe/host-abilities.ts'
import type { QemuProbe } from '../../src/index.ts'
import type { TransferReport } from '../programs/transfer-client.ts'
import { makeNetworkKit, type NetworkHost } from './network-kit.ts'

const CLIENT = new URL('../programs/transfer-client.ts', import.meta.url)

/**
 * Runs a guest whose card has offloads under each of these QEMUs in turn. Each host is killed in
 * the middle of a download, which must go on.
 */
export async function downloadThroughTakeovers(qemus: readonly QemuProbe[]): Promise<void> {
  await using kit = await makeNetworkKit(undefined)
  let active: NetworkHost | undefined
  let client: ReturnType<typeof kit.startProgram<TransferReport>> | undefined
  const downloads = async (): Promise<void> => {
    client ??= kit.startProgram<TransferReport>(CLIENT)
    const count = client.told.length + 4
    const isOver = (report: TransferReport): boolean =>
      typeof report === 'string' || report >= count
    expect(await client.until('download', (told) => told.find(isOver))).toBe(count)
  }
  for (const [index, qemu] of qemus.entries()) {
    const hardware = { ...emulatedPlatform(qemu.architecture).hardware, deviceVersion: 2 } as const
    const role = active ? 'standby' : 'active'
    const host = kit.startHost(`host-${index}`, role, false, { qemu, hardware })
    if (active) {
      await host.first('ready')
      await active.protectedBy(host)
      await downloads()
      await active.kill()
      await host.first('takeover')
      await downloads()
    } else await host.serves()
    active = host
  }
}
