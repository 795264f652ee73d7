/**
 * Measures a volume that is mounted as a device, in turn with two NBD sockets of volumes on the
 * same three daemons: the daemon's own, and that of `volume mount --socket`. It needs root.
 */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { carryOut } from '@mycelium/drills/testing'
import { fio } from '@mycelium/test-support/fio'
import { missingTools } from '@mycelium/test-support/system'
import { figure } from './lan/kit.ts'
import { createMyceliumContender, directoryOptions, socketOf } from './primary/mycelium.ts'
import { createDiskFolder } from './primary/setting.ts'

const SAMPLES = 7
const SIZE = '--size=64M'
const FILL = [SIZE, '--rw=write', '--bs=1m']
const LOAD = [SIZE, '--rw=randwrite', '--bs=4k', '--iodepth=16', '--time_based', '--runtime=1']

const bin = fileURLToPath(new URL('../dist/bin.js', import.meta.url))
const run = promisify(execFile)

/** Returns the arguments with which fio reaches a device or a socket. */
const reach = (at: string): string[] =>
  at.startsWith('/dev/')
    ? ['--ioengine=libaio', '--direct=1', `--filename=${at}`]
    : ['--ioengine=nbd', `--uri=${at}`]

async function measure(folder: string, copies: number): Promise<object[]> {
  await using ends = new AsyncDisposableStack()
  const volume = (...args: string[]) =>
    run(process.execPath, [bin, 'volume', ...args, '-o', 'json', ...directoryOptions(folder)])
  const daemon = { paths: { socket: socketOf(folder) } }
  const { node } = await carryOut('status', {}, daemon)
  const open = async (as: 'device' | 'socket' | 'daemon'): Promise<string> => {
    const name = `${as}${copies}`
    await volume('create', name, SIZE, `--copies=${copies}`, `--on=${node}`)
    ends.defer(async () => void (await volume('unmount', name, '--force')))
    if (as === 'daemon') return (await carryOut('volume.attach', { name, wait: true }, daemon)).uri
    const { stdout } = await volume('mount', name, `--${as}`, '--wait')
    return (JSON.parse(stdout) as { readonly at: string }).at
  }
  const sideOf = (at: string) => ({ at, rates: [] as number[] })
  const device = sideOf(await open('device'))
  const [own, relayed] = [sideOf(await open('daemon')), sideOf(await open('socket'))]
  const sides = [device, own, relayed]
  for (const { at } of sides) await fio([...reach(at), ...FILL])
  for (let round = 0; round < SAMPLES; round++) {
    for (const { at, rates } of sides) {
      // No side should pay for the previous one's unwritten data.
      await run('sync', ['--file-system', folder])
      rates.push((await fio([...reach(at), ...LOAD])).perSecond)
    }
  }
  const replicas = copies === 1 ? 'one replica' : `${copies} replicas`
  const name = `${device.at}, ${replicas}: write 4 KiB anywhere, 16 at once`
  return [
    figure(name, 'per s', device.rates, "the daemon's socket", own.rates),
    figure(name, 'per s', device.rates, 'mount --socket', relayed.rates),
  ]
}

export async function bench(): Promise<readonly object[]> {
  const lack = missingTools(['fio'], 'fio')
  if (lack !== undefined) throw new Error(lack)
  if (process.geteuid?.() !== 0) throw new Error('mounting a device needs root')
  await using ends = new AsyncDisposableStack()
  const { path } = ends.use(createDiskFolder())
  const daemons = await createMyceliumContender(path, () => ['--no-vms'])
  ends.defer(() => daemons.stop())
  await daemons.start()
  const folder = join(path, 'member0')
  return [...(await measure(folder, 1)), ...(await measure(folder, 3))]
}
