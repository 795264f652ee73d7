/** Tests takeovers of machines with firmware. A second monitor of QEMU reads their devices. */
import { hash } from 'node:crypto'
import { chmodSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { prepareFirmware } from '@mycelium/images'
import { makeCountingSystem, NOT_X86 } from '@mycelium/test-support/counting-system'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { expect, it, onTestFinished } from 'vitest'
import { type BootDevices, connectQmp, type Firmware } from '../src/index.ts'
import { type GuestHost, makeGuestHosts, MEBIBYTE } from './guest-hosts.ts'
import { until } from './process-kit.ts'

const BOOT_MS_MAX = 100_000
const KINDS: readonly (readonly [Firmware, BootDevices['diskBus']])[] = [
  ['uefi', 'sata'],
  ['bios', 'virtio'],
  ['uefi', 'virtio'],
  ['bios', 'sata'],
]

const prints = ({ id, told }: GuestHost, text: string) =>
  until(() => told.console?.lines.at(-1) === `${text} login:`, `${id}: ${text}`, BOOT_MS_MAX)

/** Hashes the video memory and the flash, as the guest would read them. */
async function readDevices(monitor: string): Promise<readonly string[]> {
  await using qmp = await connectQmp({ socket: connect(monitor) })
  const execute = qmp.execute.bind(qmp) as (name: string, input: object) => Promise<unknown>
  const pci = await execute('human-monitor-command', { 'command-line': 'info pci' })
  const video = Number(/VGA.*?BAR0.*? at (0x\w+)/s.exec(String(pci))?.[1])
  const read = async (val: number, size: number): Promise<string> => {
    await execute('pmemsave', { val, size, filename: `${monitor}.dump` })
    const bytes = readFileSync(`${monitor}.dump`)
    expect(bytes.some((byte) => byte !== 0)).toBe(true)
    return hash('sha256', bytes)
  }
  return [await read(video, 8 * MEBIBYTE), await read(2 ** 32 - 4 * MEBIBYTE, 4 * MEBIBYTE)]
}

it.skipIf(NOT_X86).for(KINDS.slice(0, shortOrLong(1, 4)))(
  `%s with %s keeps the memory of its devices through a failover and a move${NOT_X86}`,
  async ([firmware, diskBus]) => {
    const folder = mkdtempSync(join(tmpdir(), 'own-loader-'))
    const monitors = mkdtempSync(join(tmpdir(), 'own-loader-'))
    onTestFinished(() => [folder, monitors].forEach((one) => rmSync(one, { recursive: true })))
    chmodSync(monitors, 0o777) // QEMU runs as another user
    const guest = await prepareFirmware(firmware)
    const disk = {
      sizeBytes: 64 * MEBIBYTE,
      imagePath: makeCountingSystem(folder, firmware),
      ...(firmware === 'uefi' && { variablesPath: guest.initrdPath }),
    }
    let qemus = 0
    const [first, second, third] = await makeGuestHosts({
      ids: ['first', 'second', 'third'],
      config: { ttlMs: 20_000 },
      machineOf: (id) => ({
        ...{ guest, firmware, diskBus },
        disk: { ...disk, folder: join(folder, id) },
        // A standby's trial is another QEMU, which must not take this socket.
        get deviceArguments() {
          return ['-qmp', `unix:${join(monitors, `${qemus++}`)},server=on,wait=off`]
        },
      }),
    })
    if (!first || !second || !third) throw new Error('there are three hosts')
    const devicesOf = ({ told }: GuestHost) => {
      const line = readFileSync(`/proc/${told.machine?.pid}/cmdline`, 'utf8')
      return readDevices(/-qmp.unix:([^,]+)/s.exec(line)?.[1] ?? '')
    }
    const protect = async (active: GuestHost, { id, host }: GuestHost): Promise<void> => {
      await host.startStandby()
      active.host.setPeers([id])
      await until(() => active.told['in-sync']?.members.includes(id) === true, id, BOOT_MS_MAX)
    }
    await first.host.startActive()
    await protect(first, second)
    await until(() => /boot 1/.test(`${first.told.output?.lines.join()}`), 'output', BOOT_MS_MAX)
    const before = await devicesOf(first)

    process.kill(first.told.machine?.pid ?? expect.unreachable(), 'SIGKILL')
    await prints(second, 'boot 1 clean 0')
    expect(second.told.takeover?.mismatchPages).toBe(0)
    expect(await devicesOf(second)).toEqual(before)

    await protect(second, third)
    await second.host.handOver(third.id)
    await prints(third, 'boot 1 clean 0')
    expect(await devicesOf(third)).toEqual(before)
    third.host.pressPowerButton()
    expect(await third.host.ended).toMatchObject({ message: expect.stringContaining('shut down') })
  },
)
