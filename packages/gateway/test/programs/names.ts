/**
 * Lets this kernel, as a guest, ask a gateway that forwards to dnsmasq. It prints the answers. Run
 * it in a network and a mount namespace.
 */
import { execFile, execFileSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { scratch, startServer } from '@mycelium/test-support/server-process'
import { openTap, withNames, withProxyArp } from '../../src/index.ts'

const [ROUTER, MAC] = ['10.77.0.1', '52:54:0a:4d:00:01']
const TEXTS = Array.from({ length: 40 }, (_, index) => `${index}`.padEnd(250, 'x'))

function resolverAt(server: string): Resolver {
  const resolver = new Resolver()
  resolver.setServers([server])
  return resolver
}

const stack = new AsyncDisposableStack()
const folder = scratch(stack)
const [ofGateway, ofGuest] = [join(folder, 'gateway'), join(folder, 'guest')]
writeFileSync(ofGateway, 'search empty.test lan\nnameserver 127.0.0.2 # the router\n')
writeFileSync(ofGuest, `nameserver ${ROUTER}\n`)
execFileSync('mount', ['--bind', ofGateway, '/etc/resolv.conf'])
execFileSync('ip', ['link', 'set', 'lo', 'up'])
await startServer(stack, {
  command: [
    ...['/usr/sbin/dnsmasq', '--no-daemon', '--conf-file=/dev/null', '--no-hosts', '--no-resolv'],
    ...['--listen-address=127.0.0.2', '--bind-interfaces', '--local=/lan/empty.test/'],
    ...['--host-record=nas.lan,192.0.2.7', '--cname=files.lan,nas.lan'],
    ...['--host-record=printer,192.0.2.8', ...TEXTS.map((one) => `--txt-record=big.lan,${one}`)],
  ],
  ...{ folder, probe: () => resolverAt('127.0.0.2').resolve4('nas.lan') },
})

const drop = (): void => {}
const arp = withProxyArp({ send: drop, receive: drop, close: drop }, MAC)
const gateway = withNames(arp, { mac: MAC, address: ROUTER })
const tap = openTap({ address: '10.77.0.2/24' })
tap.receive((frames) => gateway.send(frames), console.error)
gateway.receive((frames) => tap.send(frames), console.error)
gateway.standInFor([ROUTER])

/** Returns the first address that the C library of a guest finds. */
async function lookUp(name: string): Promise<string | undefined> {
  const script = 'mount --bind "$0" /etc/resolv.conf; getent ahostsv4 "$1" || true'
  const command = ['--mount', 'sh', '-c', script, ofGuest, name]
  return (await promisify(execFile)('unshare', command)).stdout.split(' ')[0]
}

const guest = resolverAt(ROUTER)
const found = await Promise.all(['nas', 'files', 'printer', 'missing'].map(lookUp))
const withoutIpv6 = await guest.resolve6('nas').catch(({ code }: { code: string }) => code)
const texts = await Promise.all([guest.resolveTxt('big.lan'), guest.resolveTxt('big.lan')])
const areWhole = texts.map((one) => one.flat().sort().join() === TEXTS.toSorted().join())
// The guest's side of the connection reaches TIME_WAIT only if the gateway has closed too.
while (!/ 01004D0A:0035 06 /.test(readFileSync('/proc/net/tcp', 'utf8')))
  await new Promise(setImmediate)
tap.close()
await stack.disposeAsync()
console.log(JSON.stringify({ found, withoutIpv6, areWhole }))
