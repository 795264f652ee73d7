/**
 * usage: remote-deploy.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * A laptop logs in to two machines, and deploys at both at once with a quota of one project. It
 * then uses the project that was accepted. The laptop also plays the router and the Internet.
 */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { type Deployed, DrillLan } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const [SLACK, INTERNET] = [3, '198.51.100.1']
const COMPOSE = `services:
  web:
    image: mycelium-busybox:1
    command: [sh, -c, 'echo started; exec httpd -f -h /site']
    stop_signal: SIGKILL
    ports: ['80:80']
    volumes: [./site:/site]
`
const SERVER = `http.createServer((_, to) => to.end('hello')).listen(80, () => console.log())`
const CLIENT = `process.stdout.write(await (await fetch(process.argv[1])).text())`

const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)
const lan = await DrillLan.form({ folder, signal: new AbortController().signal, note }, SLACK)
const { laptop, nodes } = lan
const home = join(folder, 'laptop')
const env = { ...process.env, MYCELIUM_CONFIG_DIR: home }
const nodeOnLaptop = [...laptop.prefix, process.execPath]

async function run([program = '', ...args]: readonly string[]): Promise<string> {
  const running = promisify(execFile)(program, args, { env, cwd: home })
  running.child.stdin?.end()
  return (await running).stdout
}

function mycelium(line: string, context = 'node-1'): Promise<string> {
  note(`laptop $ mycelium ${line}`)
  return run([
    'env',
    `MYCELIUM_CONTEXT=${context}`,
    ...nodeOnLaptop,
    '--no-addons',
    bundle,
    ...line.split(' '),
  ])
}

const until = (what: string, attempt: () => Promise<unknown>): Promise<unknown> =>
  lan.formation.wait(() => attempt().then(() => undefined, String), what)

mkdirSync(join(home, 'site'), { recursive: true })
writeFileSync(join(home, 'site/index.html'), 'from the laptop')
writeFileSync(join(home, 'compose.yaml'), COMPOSE)
await run([...laptop.prefix, 'ip', 'address', 'add', INTERNET, 'dev', 'lo'])
await once(spawn('env', [...nodeOnLaptop, '-e', SERVER]).stdout, 'data')

await nodes[0].type(['namespace', 'create', 'shop', '--projects', '1'])
await nodes[0].type(['person', 'add', 'ann', '--grant', 'shop=admin'])
for (const node of nodes) {
  await run([
    'nsenter',
    `--net=/proc/${node.pid}/ns/net`,
    'ip',
    'route',
    'replace',
    'default',
    'via',
    laptop.address,
  ])
  writeFileSync(join(home, 'token'), await node.type(['person', 'invite', 'ann']))
  await mycelium(`login --token-file token --name ${node.name}`)
}

const { archivePath } = await prepareContainerArchive('busybox')
const deploy = `deploy --archive ${archivePath} --standbys 0 --cpus 1 -o json`
const outcomes = await Promise.allSettled(
  nodes.map(({ name }) => mycelium(`${deploy} --name at-${name}`, name)),
)
const refusals = outcomes.flatMap((one) => (one.status === 'rejected' ? String(one.reason) : []))
assert.equal(refusals.length, 1, refusals.join())
assert.match(refusals.join(), /2 projects, and its quota is 1/)
const { project } = JSON.parse(
  outcomes.find((one) => one.status === 'fulfilled')!.value,
) as Deployed
const { name, namespace, urls } = project
assert.equal(namespace, 'shop')
note(await mycelium('ps'))
assert.match(await mycelium(`logs ${name}`, 'node-2'), /started/)
const url = urls.find((one) => /^http:..\d/.test(one)) ?? assert.fail(urls.join())
await until('its page', async () =>
  assert.equal(await run([...nodeOnLaptop, '-e', CLIENT, url]), 'from the laptop'),
)

const fetchInGuest = (host: string): Promise<string> =>
  mycelium(`exec ${name} web timeout 8 wget -qO- http://${host}`)
assert.equal(await fetchInGuest(INTERNET), 'hello')
await assert.rejects(fetchInGuest(laptop.address))
await nodes[0].type(['namespace', 'set', 'shop', '--lan'])
await until('the LAN', () => fetchInGuest(laptop.address))

await mycelium(`snapshot take ${name}`)
assert.match(await mycelium('namespace'), /shop +1 of 1 /)
await mycelium(`rm ${name} --volumes`)
await nodes[0].failMachine()
await until('the other machine', async () => assert.match(await mycelium('namespace'), /0 of 1 /))
note('all held')
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
