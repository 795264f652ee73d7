/**
 * usage: ceph-project.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * Pulls the plug of the machine that runs PostgreSQL on Ceph, right after a commit.
 */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { addCeph, type DrillNode, DrillLan, startDrillCeph } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'

const COMPOSE = `services:
  db:
    image: db:1
    restart: always
    environment: { POSTGRES_PASSWORD: "\${DB_PASSWORD}" }
    volumes: ["data:/var/lib/postgresql"]
    ports: ["5432:5432"]
    healthcheck: { test: [CMD, psql, -c, ""], interval: 1h, start_period: 10m, start_interval: 5s }
volumes:
  data:
`
const BATCH_ROWS = 100
const BATCHES = 5
const STEP_MS_MAX = 120_000

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)
const lan = await DrillLan.form({ folder, signal: new AbortController().signal, note }, 5)
const {
  formation,
  nodes: [one],
} = lan
const ceph = await startDrillCeph(lan.laptop, folder)
await addCeph(formation, ceph)

const sql = async (at: DrillNode, text: string): Promise<string> =>
  (await at.type(['exec', 'shop', 'db', 'psql', '-At', '-c', text], undefined, STEP_MS_MAX)).trim()

await one.type(['config', 'set', 'volumeEngine', 'ceph', '--try-seconds', '300'])
const project = join(folder, 'shop')
mkdirSync(project)
writeFileSync(join(project, 'compose.yaml'), COMPOSE)
const { archivePath } = await prepareContainerArchive('postgres', { tag: 'db:1' })
const size = ['--survive', 'disk', '--disk', '2g', '--memory', '512', '--cpus', '1']
// The default lease does not last on a machine that other tests keep busy.
await one.type(['deploy', project, '--archive', archivePath, '--yes', '--ttl', '30000', ...size])
const { volumes } = await one.command('volume.list', {})
assert.deepEqual(
  volumes.map(({ engine }) => engine),
  ['ceph'],
)
const { runner } = await lan.waitProtected('shop')
const survivor = lan.otherThan(runner)
note(`${runner.name} runs the project on Ceph`)

// The image appends to postgresql.conf without a flush, which no power failure may follow at once.
await runner.type(['exec', 'shop', 'db', 'sync'])
await sql(runner, 'create table items (n int primary key)')
let committed = 0
const insert = async (): Promise<void> => {
  await sql(runner, `insert into items select ${committed} + generate_series(1, ${BATCH_ROWS})`)
  committed += BATCH_ROWS
}
for (let count = 0; count < BATCHES; count++) await insert()
await runner.pullPlug()
note(`its plug is pulled after ${committed} rows`)

let found = ''
const count = async (): Promise<undefined> =>
  void (found = await sql(survivor, 'select count(*) from items'))
await formation.wait(() => count().catch(String), 'the boot on the other machine', STEP_MS_MAX)
assert.equal(Number(found), committed)
assert.equal((await survivor.command('vm.show', { name: 'shop' })).vm.node, survivor.id)
note(`${survivor.name} has all ${found} rows`)
process.exit(0)
