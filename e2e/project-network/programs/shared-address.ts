/**
 * usage: shared-address.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * Two machines deploy a project each at the same time, on one LAN address. The LAN also has a
 * subnet that Docker would take.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  addLongFile,
  configureAll,
  deploy,
  DEVICE,
  device,
  echoInside,
  fetchInside,
  lan,
  LONG_TEXT,
  onLaptop,
  PAGE_HASH,
  publicationOf,
  upload,
  writeProject,
} from '../../support/project-network-kit.ts'
import { finish, note, step } from '../../support/steps.ts'

const [one, other] = lan.nodes
configureAll('address add 172.18.0.N/24 dev eth0')
writeProject('shop', ['8080:80', '53:53/udp', '9000:9000'])
writeProject('blog', ['8081:80'])
await Promise.all([
  deploy(one, 'shop', '--shared', '--memory', '512', '--survive', 'memory'),
  deploy(other, 'blog', '--shared', '--memory', '512', '--standbys', '0'),
])
const { address, names } = await publicationOf(one, 'shop')
const blog = await publicationOf(one, 'blog')

await step('both projects answer on one address', async () => {
  assert.equal(blog.address, address)
  for (const port of [8080, 8081])
    assert.equal(await device('fetchPage', `http://${address}:${port}/page`), PAGE_HASH)
})
await step("a client in Docker's first pool is answered", async () => {
  assert.equal(await device('fetchPage', `http://${address}:8080/page`, '172.18.0.103'), PAGE_HASH)
})
for (const host of [address, ...names])
  await step(`a container reaches ${host}`, () => fetchInside(one, 'shop', `${host}:8080`))
await addLongFile(other, 'blog')
const vmAddressOf = async (name: string): Promise<string | undefined> =>
  (await one.command('vm.show', { name })).vm.address?.replace(/\/.*/, '')
await step('projects reach each other at their VM addresses', async () => {
  const ofBlog = `${await vmAddressOf('blog')}:8081`
  await fetchInside(one, 'shop', ofBlog)
  await fetchInside(other, 'blog', `${await vmAddressOf('shop')}:8080`)
  await fetchInside(one, 'shop', ofBlog, 'long')
})
await step('projects reach each other by name', async () => {
  await fetchInside(one, 'shop', `${blog.names[1]}:8081`, 'long')
  await fetchInside(other, 'blog', `${names[0]}:8080`)
})
await step('projects reach each other at their LAN address', async () => {
  await fetchInside(one, 'shop', `${address}:8081`, 'long')
  await fetchInside(other, 'blog', `${address}:8080`)
})
await step('DNS on UDP port 53 answers the LAN and the container itself', async () => {
  assert.match(await device('askText', address, 'short.test'), /hello/)
  const inside = ['exec', 'shop', 'app', 'nslookup', '-type=txt', 'short.test', address]
  assert.match(await one.type(inside), /hello/)
})
await step('an upload with replicated memory', async () => {
  note(`${(await upload(address, 16)).toFixed(2)} MiB/s`)
})
await other.type(['rm', 'blog', '--volumes'])

for (const mtu of [1_400, 1_280]) {
  configureAll(`link set eth0 mtu ${mtu}`)
  await step(`MTU ${mtu}: TCP in both directions`, async () => {
    await lan.waitProtected('shop')
    assert.equal(await device('fetchPage', `http://${address}:8080/page`), PAGE_HASH)
    await upload(address, 1)
  })
  await step(`MTU ${mtu}: a client that announces longer segments`, async () => {
    const from = `10.203.0.${mtu / 20}`
    await onLaptop('ip', 'address', 'add', `${from}/32`, 'dev', 'eth0')
    await onLaptop('ip', 'route', 'add', address, 'dev', 'eth0', 'advmss', '1460', 'src', from)
    const hash = device('fetchPage', `http://${address}:8080/page`)
    assert.equal(await hash.finally(() => onLaptop('ip', 'route', 'delete', address)), PAGE_HASH)
  })
  await step(`MTU ${mtu}: a long DNS response`, async () => {
    const answer = await device('askText', address, 'long.test')
    assert(LONG_TEXT.every((part) => answer.includes(part)))
  })
  await step(`MTU ${mtu}: an outgoing connection`, echoFromInside)
}

await step('a container reaches its address and name after a takeover', async () => {
  const { runner } = await lan.waitProtected('shop')
  await runner.pullPlug()
  const survivor = lan.otherThan(runner)
  const answers = (): Promise<string | undefined> =>
    device('fetchPage', `http://${address}:8080/page`).then(() => undefined, String)
  await lan.formation.wait(answers, 'the takeover', 60_000)
  for (const host of [address, ...names]) await fetchInside(survivor, 'shop', `${host}:8080`)
})
finish()

async function echoFromInside(): Promise<void> {
  const [program = '', ...args] = [...lan.laptop.prefix, process.execPath, DEVICE, 'echo']
  const [port] = (await once(spawn(program, args).stdout, 'data')) as [Buffer]
  await echoInside(one, 'shop', `${lan.laptop.address}:${String(port).trim()}`)
}
