/** Tests the list of ports, and the offer to open them. Scripts stand in for the firewalls. */
import { once } from 'node:events'
import { chmodSync, readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { STANDALONE_HOOK } from '@mycelium/component'
import { pathsOf } from '@mycelium/component/cli'
import { DEFAULT_PORTS, firewallPortsOf, formatPorts, portUsesOf } from '@mycelium/component/core'
import { hookOf } from '@mycelium/component/host'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { resolveConfig } from '../src/config/config.ts'
import { COMPONENTS } from '../src/components.ts'
import { setUpStandalone } from '@mycelium/setup'
import { offerPorts, portsOfNode } from '@mycelium/setup/firewall'
import { BUNDLE } from './bundle.ts'
import { must, Place } from './commands-kit.ts'
import { Terminal } from './terminal.ts'

const NOT_ROOT = process.geteuid?.() === 0 ? '' : ' (not tried: it needs root)'
const UFW_RULES = ['7750:7756/tcp', '17800:17999/tcp', '2222/tcp', '5353/udp'].map(
  (ports) => `ufw allow ${ports} comment mycelium`,
)

let place: Place
beforeEach(() => {
  place = new Place()
  place.put('changes', '')
  vi.stubEnv('PATH', `${place.path('bin')}:${process.env['PATH']}`)
  install('ufw', 'status) echo Status: inactive')
  install('firewall-cmd', '--state) exit 252')
})
afterEach(async () => {
  vi.unstubAllEnvs()
  await place[Symbol.asyncDispose]()
})

/** Installs a program with these cases for its first argument. It records every other call. */
function install(name: string, ...cases: string[]): void {
  const all = [...cases, `*) echo ${name} "$@" >>${place.path('changes')}`].join(';;\n')
  chmodSync(place.put(`bin/${name}`, `#!/bin/sh\ncase $1 in\n${all}\nesac\n`), 0o755)
}

const changes = (): string[] => readFileSync(place.path('changes'), 'utf8').match(/.+/g) ?? []
const configWith = (values: object) => resolveConfig([{ name: 'test', values }]).config

async function offer(answer: boolean, values: object = {}): Promise<string[]> {
  const notes: string[] = []
  const context = { signal: new AbortController().signal, note: (line: string) => notes.push(line) }
  await offerPorts(portsOfNode(configWith(values)), answer, context)
  return notes
}

it('the docs have the ports of the default settings, and their commands', () => {
  const page = readFileSync(new URL('../../../docs/how-to/links.md', import.meta.url), 'utf8')
  const rows = [...page.matchAll(/^\| `(\S+\/tcp)` \| `(\w+)` \| (\w+) \|/gm)]
  const uses = portUsesOf(configWith({})).map((use) => [formatPorts(use), use.setting, use.usedBy])
  expect(new Set(rows.map((row) => row.slice(1)))).toEqual(new Set(uses))
  expect(page.match(/(?<=^sudo )ufw .*/gm)).toEqual(UFW_RULES)
})

it('the list follows the settings, and 0 still means any port', () => {
  const config = configWith({ linksPort: 0, portRange: 0, sshPort: 22_022, webSocketPort: 80 })
  expect(firewallPortsOf(portUsesOf(config)).map((ports) => formatPorts(ports))).toEqual([
    '7750-7756/tcp',
    '80/tcp',
    '22022/tcp',
    '5353/udp',
  ])
})

it.each(['/ip4/127.0.0.1/tcp/7752', '/ip4/0.0.0.0/tcp/0'])('%s implies free ports', (listen) => {
  const config = configWith({ listen, volumePort: 9_000 })
  expect(config).toMatchObject({ linksPort: 0, portRange: 0, volumePort: 9_000 })
  expect(firewallPortsOf(portUsesOf(config))).toEqual([])
})

it.each([
  [{ webSocketPort: 7_755 }, { linksPort: 0, volumePort: 7_756 }],
  [{ volumePort: 7_755 }, { linksPort: 0, volumePort: 7_755 }],
  [{ pagePort: 7_756 }, { linksPort: 7_755, volumePort: 0 }],
  [{ linksPort: 7_756 }, { linksPort: 7_756, volumePort: 0 }],
])('a default port gives way to the settings %j', (values, ports) => {
  expect(configWith(values)).toMatchObject(ports)
})

it.each(['9000', 9_000, '9001-9000', '1023-1100', '2000-4000', '65000-65536', 'any'])(
  'refuses the portRange %s',
  (portRange) => {
    expect(() => configWith({ portRange })).toThrow(/^test: portRange: must be 0, or up to 2000 /)
    expect(configWith({ portRange: '1024-3023' })).toMatchObject({ portRange: '1024-3023' })
  },
)

it('a node whose default linksPort is taken uses a free one, and says so', async () => {
  const [host, { linksPort }] = ['127.0.65.1', DEFAULT_PORTS]
  await using other = createServer().listen(linksPort, host)
  // If a node of this machine has the port already, that is just as good.
  await once(other, 'listening').catch(() => other.listen(0, host))
  await must('init', '--name', 'garden', '--data-dir', place.path('node'))
  const node = await place.start('node', { listen: [`/ip4/${host}/tcp/0`], linksPort, vms: false })
  const message = expect.stringMatching(/^linksPort 7755 is taken, so this node uses port \d+/)
  expect(node.status.warnings).toMatchObject([{ message: message as string, isAdvice: true }])
})

it('without a known firewall, only --open-ports says that it has opened nothing', async () => {
  expect(await offer(false)).toEqual([])
  expect(await offer(true)).toEqual([expect.stringMatching(/no port was opened.*7750-7756\/tcp/)])
  expect(changes()).toEqual([])
})

it('--open-ports on an edge opens only the two ports of its relays', async () => {
  install('ufw', 'status) echo Status: active')
  const roster = { fullNodes: [], members: [], revoked: [] }
  const identity = { version: 1, seed: 'ab'.repeat(32), address: '203.0.113.7', roster }
  place.put('edge/edge.json', JSON.stringify(identity))
  const paths = pathsOf({ dataDir: place.path('edge') })
  const component = COMPONENTS.find(({ name }) => name === 'edge')
  const edge = await hookOf(component!, STANDALONE_HOOK)?.(paths)
  const init = { paths, args: [], isService: false, openPorts: true, yes: undefined }
  const context = { signal: new AbortController().signal, note: () => {} }
  await setUpStandalone(edge!, init, context as never)
  expect(changes()).toEqual([7752, 7755].map((port) => `ufw allow ${port}/tcp comment mycelium`))
})

it('prints the commands for the ports that ufw does not admit yet', async () => {
  const rules = [
    '22,7000:8000/tcp           ALLOW       192.168.1.0/24',
    '5353                       ALLOW       Anywhere',
    '2222/tcp                   DENY        Anywhere',
    '17800:17999/tcp            ALLOW OUT   Anywhere',
  ]
  install('ufw', `status) cat ${place.put('status', ['Status: active', ...rules].join('\n'))}`)
  expect((await offer(false)).slice(1)).toEqual(
    UFW_RULES.slice(1, 3).map((line) => `  sudo ${line}`),
  )
  expect(changes()).toEqual([])
})

it.skipIf(NOT_ROOT)(`opens the ports in firewalld, now and for good${NOT_ROOT}`, async () => {
  install('firewall-cmd', '--state) echo running', '--list-ports) echo 7000-18000/tcp 53/udp')
  expect(await offer(true)).toEqual(['Opened 2222/tcp, 5353/udp in firewalld.'])
  expect(changes()).toEqual([
    'firewall-cmd --add-port=2222/tcp --add-port=5353/udp',
    'firewall-cmd --permanent --add-port=2222/tcp --add-port=5353/udp',
  ])
})

it('reports why a firewall refuses', async () => {
  install('ufw', 'status) echo Status: active', 'allow) echo ERROR: no lock >&2; exit 1')
  await expect(offer(true)).rejects.toThrow(`--open-ports: ${UFW_RULES[0]} failed: ERROR: no lock`)
})

it.skipIf(NOT_ROOT)(`Enter opens the ports, before join begins${NOT_ROOT}`, async () => {
  install('ufw', 'status) echo Status: active')
  const join = `join 7QK4 --no-systemd --data-dir ${place.path('node')}`
  await using terminal = new Terminal(`exec ${process.execPath} ${BUNDLE} ${join}`)
  await terminal.until(/ufw is active\. Open the node's ports \(7750-7756\/tcp, .*\[Y\/n\] $/)
  expect(changes()).toEqual([])
  terminal.type('\n')
  await terminal.until(/Opened .* in ufw\.\n.*a join code has 12/)
  expect(changes()).toEqual(UFW_RULES)
})
