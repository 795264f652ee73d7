/**
 * usage: private-network.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * The project `store` has an echo service on a private network. `shop` keeps one connection to it
 * while each of the two machines loses power, and then leaves the network.
 */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { deploy, lan } from '../../support/project-network-kit.ts'
import { finish, note, step } from '../../support/steps.ts'

const WAIT_MS_MAX = 600_000
/** Counts the lines that return on one connection. It ends at the first that does not. */
const COUNT = `n=0; while echo $((n += 1)) && read -r back && [ "$back" = $n ]; do
  echo $n >> /tmp/count; sleep 0.5; done`

const [one, other] = lan.nodes
let at = one

function write(project: string, services: object, ...external: string[]): void {
  const folder = join(process.argv[3] ?? '', project)
  const networks = Object.fromEntries(external.map((name) => [name, { external: true }]))
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ services, networks }))
}

const service = (script: string, more: object): object => ({
  image: 'mycelium-busybox:1',
  command: ['sh', '-c', script.replaceAll('$', () => '$$')],
  stop_signal: 'SIGKILL',
  ...more,
})
const inShop = (script: string): Promise<string> =>
  at.type(['exec', 'shop', 'app', 'sh', '-c', `exec 2>&1; ${script}; true`])

async function untilShopSays(script: string, expected: string): Promise<void> {
  const check = async (): Promise<string | undefined> => {
    const said = await inShop(script)
    return said.includes(expected) ? undefined : said
  }
  await lan.formation.wait(check, `the output of ${script}`, WAIT_MS_MAX)
}

async function untilCountGrows(): Promise<void> {
  let first: number | undefined
  const check = async (): Promise<string | undefined> => {
    const count = Number(await inShop('touch /tmp/count; wc -l < /tmp/count'))
    first ??= count
    return count > first + 1 ? undefined : `the count is ${count}`
  }
  await lan.formation.wait(() => check().catch(String), 'echoed lines', WAIT_MS_MAX)
}

for (const name of ['data', 'jobs']) await one.type(['network', 'create', name])
const db = service('httpd -h /bin; nc -l -p 7000 -e cat; sleep 1d', {
  networks: ['data'],
  ports: ['80:80'],
})
write('store', { db }, 'data')
const client = `until nc db 80 -e true; do sleep 1; done; nc db 7000 -e sh -c '${COUNT}'; sleep 1d`
const app = service(`httpd -p 81 -h /bin; ${client}`, {
  networks: ['data', 'jobs'],
  ports: ['81:81'],
})
write('shop', { app }, 'data', 'jobs')
// Guests boot faster without a standby.
const SIZE = ['--memory', '512', '--survive', 'memory', '--standbys', '0']
await Promise.all([deploy(one, 'store', ...SIZE), deploy(other, 'shop', ...SIZE)])

await step('a member of two networks gets full-size packets by name', async () => {
  const said = await inShop('ip route; ping -c 1 -W 60 -s 4000 db.store')
  assert.match(said, /default via 172.*4008 bytes from 10\.199\.2\.2/s)
  await untilCountGrows()
})

for (const name of ['store', 'shop']) await one.command('vm.protect', { name, backups: 1 })
// Both machines are gateways. After the first failure, the second one runs both guests.
const { runner } = await lan.waitProtected('store')
for (const victim of [runner, lan.otherThan(runner)]) {
  await step(`the connection outlives ${victim.name}`, async () => {
    if (victim !== runner) await runner.restorePower()
    for (const name of ['store', 'shop'])
      note(`${name} runs on ${(await lan.waitProtected(name)).runner.name}`)
    await victim.pullPlug()
    at = lan.otherThan(victim)
    await untilCountGrows()
    // If the victim was the guest's router, names resolve once the other gateway has replaced it.
    await untilShopSays('nslookup -type=a db.store', '10.199.2.2')
  })
}
await step('a service has its address again after a boot', async () => {
  for (const verb of ['stop', 'start']) await at.type([verb, 'store'])
  await untilShopSays('ping -c 1 db', 'bytes from 10.199.2.2')
})
await step('a project that has left gets neither name nor packet, at its old address', async () => {
  write('shop', { app: service('sleep 1d', { network_mode: 'host', cap_add: ['NET_ADMIN'] }) })
  await deploy(at, 'shop')
  const zone = 'drill.internal'
  const said = await inShop(`
    ip address add 10.199.2.3/24 dev eth0.2 && echo tagged
    for host in store.${zone} db db.store 10.199.2.2; do
      timeout 15 nc $host 80 -e true && echo "reached $host" &
    done; wait
    nslookup -type=a absent.${zone}`)
  assert.deepEqual(
    said.match(/^(?:tagged|reached .*)|NXDOMAIN/gm),
    ['tagged', `reached store.${zone}`, 'NXDOMAIN'],
    said,
  )
})
await step('a clash of names is refused', async () => {
  write('shop', { db }, 'data')
  await assert.rejects(deploy(at, 'shop'), /the name db would lead both to shop/)
})
finish()
