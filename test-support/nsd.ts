/** Runs NSD as the name server of the zone `example.test`, on the loopback interface. */
import { spawn } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { freePorts } from './member-process.ts'
import { scratch, type Stack } from './server-process.ts'

/** On Debian, only root has its directory on the PATH. */
const PROGRAM = '/usr/sbin/nsd'
const ZONE = 'example.test'

/** A suffix for the name of a skipped test, or an empty string if NSD is installed. */
export const NO_NSD: string = existsSync(PROGRAM) ? '' : ' (not tried: nsd is not installed)'

export interface Zone {
  /** The address and port of its server. */
  readonly server: string
  /** Its records, as lines of a zone file. */
  readonly records: readonly string[]
  /** Replaces the records, and resolves when they are served. Calls must not overlap. */
  set(records: readonly string[]): Promise<void>
}

export async function startZone(stack: Stack, first: readonly string[]): Promise<Zone> {
  const folder = scratch(stack)
  const [port] = await freePorts(1)
  const unused = ['username', 'database', 'pidfile', 'xfrdfile', 'zonelistfile']
  const config = [
    ...['server:', `ip-address: 127.0.0.1@${port}`, `zonesdir: ${folder}`, `xfrdir: ${folder}`],
    ...[...unused.map((name) => `${name}: ""`), 'rrl-ratelimit: 0', 'xfrd-reload-timeout: 0'],
    ...['remote-control:', 'control-enable: no', 'zone:', `name: ${ZONE}`, 'zonefile: zone'],
  ]
  writeFileSync(join(folder, 'nsd.conf'), `${config.join('\n')}\n`)
  const server = `127.0.0.1:${port}`
  let [records, serial] = [first, 0]
  const write = (): void => {
    const head = [`@ SOA ns admin ${++serial} 60 60 60 0`, '@ NS ns', 'ns A 127.0.0.1']
    writeFileSync(join(folder, 'zone'), ['$TTL 0', ...head, ...records, ''].join('\n'))
  }
  const untilServed = async (): Promise<void> => {
    const resolver = new Resolver({ timeout: 500, tries: 1 })
    resolver.setServers([server])
    for (const end = Date.now() + 60_000; Date.now() < end; await setTimeout(50))
      if ((await resolver.resolveSoa(ZONE).catch(() => undefined))?.serial === serial) return
    throw new Error(`NSD does not serve ${records.join(', ')}`)
  }
  write()
  // NSD ends its other processes at SIGTERM.
  const command = ['--pdeathsig', 'TERM', PROGRAM, '-d', '-c', 'nsd.conf']
  const child = spawn('setpriv', command, { cwd: folder, stdio: 'ignore' })
  const ended = once(child, 'exit')
  stack.defer(async () => {
    child.kill()
    await ended
  })
  await untilServed()
  return {
    server,
    get records() {
      return records
    },
    set: async (next) => {
      records = next
      write()
      child.kill('SIGHUP')
      await untilServed()
    },
  }
}
