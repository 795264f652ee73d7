/** Reads the hardware facts that make the figures of different machines comparable. */
import { existsSync } from 'node:fs'
import { readdir, readFile, readlink } from 'node:fs/promises'
import { availableParallelism, cpus, loadavg, machine, release, totalmem } from 'node:os'
import { basename, join } from 'node:path'
import type { Machine, NetworkCard } from '../core/hardware-report.ts'

/** Describes this machine. A fact that the system does not report is null. */
export async function readMachine(): Promise<Machine> {
  const system = await read('/etc/os-release')
  const field = (name: string): string[] =>
    new RegExp(`^${name}="?([^"\n]+)`, 'm').exec(system)?.slice(1) ?? []
  return {
    architecture: machine(),
    cpuModel: cpus()[0]?.model.trim() ?? null,
    cpus: availableParallelism(),
    memoryMebibytes: Math.round(totalmem() / 2 ** 20),
    loadAverage: loadavg()[0] ?? null,
    system: [...field('ID'), ...field('VERSION_ID')].join(' '),
    kernel: release(),
    isRoot: process.geteuid?.() === 0,
    networkCards: await readNetworkCards('/sys/class/net'),
  }
}

/** Lists the connected cards. Bridges, tunnels and other virtual interfaces have no `device`. */
export async function readNetworkCards(folder: string): Promise<NetworkCard[]> {
  const cards: NetworkCard[] = []
  for (const name of await readdir(folder).catch(() => [])) {
    const at = (file: string): string => join(folder, name, file)
    if (!existsSync(at('device')) || (await read(at('carrier'))) !== '1') continue
    // A card that does not know its speed reports -1, or refuses the read.
    const speed = Number(await read(at('speed')))
    cards.push({
      driver: await readlink(at('device/driver')).then(basename, () => null),
      megabitsPerSecond: speed > 0 ? speed : null,
      mtu: Number(await read(at('mtu'))),
      isWireless: existsSync(at('phy80211')),
    })
  }
  return cards
}

async function read(path: string): Promise<string> {
  return (await readFile(path, 'utf8').catch(() => '')).trim()
}
