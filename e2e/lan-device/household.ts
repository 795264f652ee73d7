/**
 * The other devices of a test LAN in 10.203.0.0/24, and the checks that they make of a guest. One
 * namespace is the laptop, a printer, and the router with DHCP and router advertisements.
 */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { runCompiler } from '@mycelium/test-support/compiler'
import { type Dnsmasq, startDnsmasq } from '@mycelium/test-support/dnsmasq'
import { NamespaceProcess } from '@mycelium/test-support/namespace-process'
import type { Verbs } from './programs/laptop.ts'
import { COPIED_PROGRAMS } from './needs.ts'

export const LAPTOP = '10.203.0.4'
export const ECHO_PORT = 7_000
const WAIT_MS_MAX = 300_000
/** The client of the guest's DHCP server, and the address that it gets. */
const CLIENT = { mac: '02:00:00:00:00:c1', address: '10.203.0.77' }

/** The scripts of a device. Each runs the copied programs from its own directory. */
const RUN = 'app=$(dirname $0); run="$(echo $app/ld-*) --library-path $app $app"'
const SCRIPTS = {
  run: `${RUN}; exec $run/"$@"`,
  device: `${RUN}
    printf '[server]\\nhost-name=%s\\nenable-dbus=no\\n' $1 > /run/avahi.conf
    $run/discovery ssdp $1 &
    $run/discovery echo ${ECHO_PORT} &
    exec $run/avahi-daemon -f /run/avahi.conf --no-drop-root --no-chroot --no-rlimits`,
  dhcp: `${RUN}
    exec $run/dnsmasq --no-daemon --conf-file=/dev/null --port=0 --leasefile-ro --no-ping \\
      --dhcp-range=10.203.0.0,static --dhcp-host=${CLIENT.mac},${CLIENT.address}`,
  passwd: 'root:x:0:0::/:/bin/sh\navahi:x:0:0::/:/bin/sh\nnobody:x:0:0::/:/bin/sh',
  group: 'root:x:0:\navahi:x:0:',
}

/** Runs one of the copied programs beside a device's avahi, and resolves to its output. */
export type RunInDevice = (...words: readonly string[]) => Promise<string>

/** Repeats a check until it passes. */
export async function eventually<T>(check: () => Promise<T>): Promise<T> {
  for (const until = Date.now() + WAIT_MS_MAX; ; await setTimeout(200)) {
    try {
      return await check()
    } catch (error) {
      if (Date.now() > until) throw error
    }
  }
}

/** Rejects if something does not end in time. */
export function inTime<T>(work: Promise<T>, ms: number = WAIT_MS_MAX): Promise<T> {
  const late = setTimeout(ms).then(() => assert.fail(`it has not ended within ${ms} ms`))
  return Promise.race([work, late])
}

/** Its processes end with the PID namespace of the test. */
export class Household {
  readonly laptop: NamespaceProcess<Verbs>
  /** The directory with the programs and scripts of a device. */
  readonly app: string
  readonly #folder: string
  #router: Dnsmasq | undefined
  #inPrinter: RunInDevice | undefined

  /** @param namespace - the path of the laptop's namespace, whose `eth0` has {@link LAPTOP} */
  constructor(folder: string, namespace: string) {
    const program = join(import.meta.dirname, 'programs/laptop.ts')
    this.laptop = new NamespaceProcess<Verbs>({ program, namespace })
    this.#folder = folder
    this.app = join(folder, 'hub/app')
  }

  async start(): Promise<void> {
    await this.#writeApp()
    await this.onLaptop(
      // It would give itself a second address, from its own router advertisements.
      'echo 0 > /proc/sys/net/ipv6/conf/eth0/accept_ra',
      'ip address add fd00:203::4/64 dev eth0 nodad',
      'ip route add 224.0.0.0/4 dev eth0',
    )
    this.#router = await startDnsmasq({
      prefix: ['nsenter', `--net=${this.laptop.namespace}`],
      folder: this.#folder,
      range: ['10.203.0.100', '10.203.0.120'],
      options: ['--enable-ra', '--dhcp-range=fd00:203::,ra-only', '--dhcp-option=option:T1,20'],
    })
    this.#inPrinter = this.startDevice('printer', this.laptop)
  }

  get router(): Dnsmasq {
    return this.#router ?? assert.fail('the router has not started')
  }

  onLaptop(...lines: readonly string[]): Promise<string> {
    return this.laptop.execute(['sh', '-ec', lines.join('\n')])
  }

  /** Starts a device's programs in a network namespace, with a `/run` of their own. */
  startDevice(
    name: string,
    place: Pick<NamespaceProcess<never>, 'namespace' | 'execute'>,
  ): RunInDevice {
    const run = join(this.#folder, `${name}-run`)
    mkdirSync(run)
    const line = ['unshare', '--mount', 'sh', '-ec', 'mount --bind "$0" /run; exec sh "$@"', run]
    const device = [`--net=${place.namespace}`, ...line, join(this.app, 'device'), name]
    spawn('nsenter', device, { stdio: 'ignore' })
    return (...words) => place.execute([...line, join(this.app, 'run'), ...words])
  }

  /** Checks that `hub` is found at its leased address. Resolves to that and its IPv6 address. */
  async findHub(): Promise<readonly [ipv4: string, ipv6: string]> {
    const inPrinter = this.#inPrinter ?? assert.fail('the printer has not started')
    const addresses = await find('hub', inPrinter)
    const lease = this.router.leases().find(({ hostName }) => hostName === 'hub')
    assert.equal(addresses[0], lease?.address)
    return addresses
  }

  async isFoundBy(inHub: RunInDevice): Promise<void> {
    assert.deepEqual(await find('printer', inHub), [LAPTOP, 'fd00:203::4'])
  }

  /** Checks that a new device gets its address from this DHCP server. */
  async leaseFrom(server: string): Promise<void> {
    await this.onLaptop(
      `ip link add client link eth0 address ${CLIENT.mac} arp off up type macvlan`,
    )
    const ask = 'busybox udhcpc -i client -f -n -q -s /bin/true 2>&1'
    const said = await eventually(() => this.onLaptop(ask))
    await this.onLaptop('ip link delete client')
    assert(said.includes(`lease of ${CLIENT.address} obtained from ${server}`), said)
  }

  /**
   * Keeps clients busy during a failure.
   * @returns the longest time for which each kind has waited, in ms
   */
  async watchDuring(
    addresses: readonly [string, string],
    fail: () => Promise<unknown>,
    waitMsMax: number,
  ): Promise<Record<string, number>> {
    await this.laptop.ask('watch', addresses, ECHO_PORT)
    await inTime(this.laptop.ask('untilAnswered'))
    await fail()
    await inTime(this.laptop.ask('untilAnswered'), waitMsMax)
    return await this.laptop.ask('stopWatching')
  }

  async #writeApp(): Promise<void> {
    const { app } = this
    mkdirSync(app, { recursive: true })
    const source = join(import.meta.dirname, 'programs/discovery.c')
    await runCompiler('gcc', ['-O1', source, '-o', join(app, 'discovery')])
    const listed = execFileSync('ldd', COPIED_PROGRAMS, { encoding: 'utf8' })
    for (const path of new Set(listed.match(/\/[^\s:]+/g)))
      copyFileSync(path, join(app, basename(path)))
    for (const [name, text] of Object.entries(SCRIPTS)) writeFileSync(join(app, name), `${text}\n`)
  }
}

/** Finds a device with avahi and with an SSDP client. Resolves to its addresses. */
async function find(name: string, run: RunInDevice): Promise<readonly [string, string]> {
  const resolve = (family: string, pattern: RegExp): Promise<string> =>
    eventually(async () => {
      const line = `RESOLVE-HOSTNAME-${family} ${name}.local`
      const said = await run('discovery', 'avahi', '/run/avahi-daemon/socket', line)
      return pattern.exec(said)?.[0] ?? assert.fail(`avahi says ${said}`)
    })
  const addresses = [await resolve('IPV4', /10\.203\S+/), await resolve('IPV6', /fd00\S+/)] as const
  await eventually(async () => {
    // It fails after its search, because the device has no description.
    const said = await run('upnpc', '-P').catch((error: { stdout?: string }) => error.stdout ?? '')
    assert(said.includes(`desc: http://127.0.0.1:1/${name}`), `upnpc says ${said}`)
  })
  return addresses
}
