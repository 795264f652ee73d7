/**
 * usage: download.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * A visitor's browser downloads from a protected project through the edge, and a phone uses the
 * VPN. At 20 and at 120 ms, the edge restarts and a machine at home loses power.
 */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { DrillNode } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { Homes, runAt, SERVER, shellAt, VISITOR } from '../../../packages/node/test/homes-kit.ts'
import { Browser } from '../../support/browser.ts'
import { finish, note, step as runStep } from '../../support/steps.ts'
import { ROUTER, shell, VpnDevice } from '../../support/vpn-device.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const { signal } = new AbortController()
const homes = await Homes.create({ folder, signal, note, roundTripMs: 20 })
const { ann, bob, cat, server, visitor } = homes
const SHOP = 'https://shop.example.test'
/** An endless file of numbered lines, each of which takes a dozen packets. */
const DOWNLOAD = String.raw`#!/bin/sh
printf 'Content-Type: text/plain\r\n\r\n'
while printf '%16000d\n' $((count += 1)); do sleep 0.1; done`

const logs = (): string =>
  [ann, bob, server].flatMap((node) => ['', node.name, ...node.logLines.slice(-15)]).join('\n')
const step = (name: string, work: () => Promise<unknown>) => runStep(name, work, logs)

async function deploy(...options: string[]): Promise<void> {
  const files = join(folder, 'shop/app/cgi-bin')
  mkdirSync(files, { recursive: true })
  writeFileSync(join(files, 'download'), DOWNLOAD, { mode: 0o755 })
  const client = '#!/bin/sh\necho; printf %s $HTTP_X_FORWARDED_FOR'
  writeFileSync(join(files, 'client'), client, { mode: 0o755 })
  const command = ['httpd', '-f', '-h', '/app']
  const app = { image: 'mycelium-busybox:1', command, volumes: ['./app:/app:ro'] }
  writeFileSync(join(folder, 'shop/compose.yaml'), JSON.stringify({ services: { app } }))
  const { archivePath } = await prepareContainerArchive('busybox')
  const size = ['--cpus', '1', '--memory', '512', '--survive', 'memory']
  const site = ['--archive', archivePath, '--https', 'app:80', '--require', 'home']
  note(await ann.type(['deploy', join(folder, 'shop'), ...size, ...site, ...options]))
}

/** Waits until the project and the shared address can fail over. */
async function roles(): Promise<{ readonly host: DrillNode; readonly holder: DrillNode }> {
  let found: Awaited<ReturnType<typeof roles>> | undefined
  const atHome = (id: unknown) => [ann, bob].find((one) => one.id === id) ?? assert.fail('no node')
  const check = async (): Promise<void> => {
    const { vm } = await ann.command('vm.show', { name: 'shop' })
    assert(vm.isProtected, vm.message)
    const { shared } = await ann.command('house.list', {})
    assert.deepEqual(shared?.notes, [])
    found = { host: atHome(vm.node), holder: atHome(shared.holder) }
  }
  await homes.until('the protection', check, 60_000)
  await homes.formation.waitVoters()
  for (const node of [ann, bob, cat]) await homes.untilRelayed(node)
  return found!
}

await homes.formWithEdge()
for (const node of [ann, bob]) await node.type(['node', 'set', node.name, '--label', 'home'])
const ca = await homes.setDomain()
writeFileSync(join(folder, 'ca.pem'), ca)
const curl = `curl -sS -m 30 --noproxy * --cacert ${folder}/ca.pem --connect-to ::${SERVER}:`
const clientAddress = () =>
  runAt(visitor, ...curl.split(' '), '-L', 'http://shop.example.test/cgi-bin/client')
await deploy('--public')

await step('the guest sees the address of the visitor', async () => {
  await homes.until('the page', clientAddress, 10_000)
  assert.equal(await clientAddress(), VISITOR)
})

let reachesByVpn = async (): Promise<unknown> => assert.fail('there is no VPN')
await step('a phone reaches the project by the VPN', async () => {
  const file = join(folder, 'phone.conf')
  note(await ann.type(['vpn', 'enable', '--endpoint', SERVER]))
  await ann.type(['person', 'add', 'eve', '--grant', 'default=use'])
  await ann.type(['vpn', 'add', 'eve', 'phone', '--file', file])
  await shellAt(
    visitor,
    `ip link add wan up type bridge; ip addr add ${ROUTER}/24 dev wan`,
    'echo 1 > /proc/sys/net/ipv4/ip_forward',
    "nft 'table ip n { chain c { type nat hook postrouting priority 100; }; }'",
    'nft add rule ip n c iifname wan masquerade',
  )
  const phone = await VpnDevice.start(visitor, readFileSync(file, 'utf8'), 1)
  shell(phone, `ip route add ${SERVER} via ${ROUTER}`)
  const { vm } = await ann.command('vm.show', { name: 'shop' })
  const guest = vm.address?.replace(/\/.*/, '') ?? ''
  const check = async (): Promise<void> => {
    const words = curl.replace(SERVER, guest).replace('30', '10').split(' ')
    assert.equal(await runAt(phone, ...words, `${SHOP}/cgi-bin/client`), phone.address)
  }
  await homes.until('the VPN', check, 10_000)
  reachesByVpn = () => homes.until('the VPN', check, 10_000)
  assert.match(await ann.type(['edge']), /forwards HTTPS names and the VPN/)
})

// The download manager would hide a broken connection by making another, so the page fetches.
const init = { folder, prefix: visitor.prefix, url: `https://${SERVER}`, ca }
const { page } = await Browser.start({ ...init, names: '*.example.test' })
const download = { lines: 0, at: 0, longestGapMs: 0, fault: '' }
await page.exposeFunction('take', (text: string) => {
  if (Number(text) !== ++download.lines) download.fault ||= `${text} in place of ${download.lines}`
  download.longestGapMs = Math.max(download.longestGapMs, performance.now() - download.at)
  download.at = performance.now()
})
await page.goto(`${SHOP}/cgi-bin/client`)
await page.evaluate(`void fetch('/cgi-bin/download').then(async ({ body }) => {
  let rest = ''
  for await (const text of body.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + text).split('\\n')
    rest = lines.pop()
    for (const line of lines) take(line.length === 16000 ? line.trim() : 'a damaged line')
  }
}).then(() => take('the end'), (error) => take(String(error)))`)

async function goesOn(): Promise<void> {
  const wanted = download.lines + 30
  await homes.until('the download', async () => assert(download.fault || download.lines > wanted))
  assert.equal(download.fault, '')
}

async function outlives(fault: () => Promise<unknown>): Promise<void> {
  await goesOn()
  download.longestGapMs = 0
  await fault()
  await goesOn()
  note(`the download paused for ${Math.round(download.longestGapMs)} ms`)
  assert.equal(await clientAddress(), VISITOR)
  await reachesByVpn()
}

for (const ms of [20, 120]) {
  await homes.setRoundTrip(ms)
  await step(`at ${ms} ms, the download outlives a restart of the edge`, () =>
    outlives(() => server.killDaemon().then(() => server.up())),
  )
  await step(`at ${ms} ms, the download outlives a pulled plug`, async () => {
    let { host, holder } = await roles()
    if (host !== holder) {
      await ann.type(['vm', 'migrate', 'shop', '--to', holder.id])
      ;({ host, holder } = await roles())
    }
    note(`${holder.name} holds the address, and ${host.name} runs the guest`)
    await outlives(() => holder.pullPlug()).finally(() => holder.restorePower())
    await homes.formation.waitReady([holder])
  })
}
finish()
