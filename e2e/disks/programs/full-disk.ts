/**
 * usage: full-disk.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * PostgreSQL fills the disk of its guest and stops. The program follows "Recover from a full disk"
 * of docs/how-to/project-data.md, and then restores the copied files into a new volume. It fails if
 * either database lacks an acknowledged row.
 */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createWire, DrillNode, Formation } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const { signal } = new AbortController()
const WAIT_MS_MAX = 300_000
/** Each batch takes a segment of 16 MiB in the write-ahead log, so these exceed the disk. */
const BATCHES_MAX = 40
const BATCH_ROWS = 1_000
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)

const [place] = (await createWire(1, signal)).places
assert(place)
const node = new DrillNode({ name: 'node-1', place, folder, signal })
const formation = new Formation({ signal, progress: note }, { nodes: [node], slack: 3 })
await node.found('garden')
node.up()
await formation.wait(async () => ((await node.look())?.isReady ? undefined : 'not ready'), 'up')

async function mycelium(...words: string[]): Promise<string> {
  note(`$ mycelium ${words.join(' ').slice(0, 100)}`)
  const output = await node.type(words)
  note(output.trimEnd().slice(-1_500))
  return output
}

/** Deploys a database that keeps its whole log, as one does whose archiving has stalled. */
async function deploy(volume: string, ...options: string[]): Promise<string> {
  const { archivePath, tag } = await prepareContainerArchive('postgres')
  mkdirSync(join(folder, 'shop'), { recursive: true })
  const db = {
    image: tag,
    command: 'postgres -c wal_keep_size=100GB -c shared_buffers=16MB',
    restart: 'unless-stopped',
    environment: { POSTGRES_PASSWORD: '${POSTGRES_PASSWORD}' },
    volumes: [`${volume}:/var/lib/postgresql`],
  }
  const model = { services: { db }, volumes: { [volume]: {} } }
  writeFileSync(join(folder, 'shop/compose.yaml'), JSON.stringify(model))
  return await mycelium('deploy', join(folder, 'shop'), '--archive', archivePath, ...options)
}

/** Waits until the database answers a query. */
async function query(sql: string): Promise<string> {
  let answer = ''
  const ask = async (): Promise<undefined> =>
    void (answer = await node.type(['exec', 'shop', 'db', 'psql', '-Atc', sql]))
  await formation.wait(() => ask().catch(String), 'the database', WAIT_MS_MAX)
  return answer.trim()
}

await deploy('data', '--disk', '384', '--standbys', '0', '--cpus', '1', '--survive', 'disk')
await query('create table if not exists rows (id serial primary key, text text)')
await mycelium('exec', 'shop', 'db', 'sh', '-c', 'echo old > /var/lib/postgresql/old.sql')

// The client has a container of its own, which outlives the server's.
const batch = `insert into rows (text) select md5(n::text) from generate_series(1, ${BATCH_ROWS}) n;
select pg_switch_wal();\n`
const client = 'PGPASSWORD=$POSTGRES_PASSWORD psql -h db -At 2>&1 || true'
const said = await node.type(
  ['exec', '--one-off', 'shop', 'db', 'sh', '-c', client],
  batch.repeat(BATCHES_MAX),
)
const acknowledged = (said.match(/^INSERT /gm)?.length ?? 0) * BATCH_ROWS
assert(acknowledged > 0)
note(`the disk is full after ${acknowledged} rows`)
const isDegraded = async (): Promise<string | undefined> =>
  (await node.type(['ps'])).includes('shop is degraded') ? undefined : 'not degraded'
await formation.wait(isDegraded, 'the database to stop', WAIT_MS_MAX)
await mycelium('ps')
assert.match(await node.type(['logs', 'shop', 'db']), /PANIC: .*(?:No space left|quota exceeded)/)

await mycelium('stop', 'shop', 'db')
assert.match(await mycelium('data', 'volumes', 'shop'), /^shop_data +[\d.]+ MiB +db:/m)
assert.match(await mycelium('data', 'ls', 'shop/db:/var/lib/postgresql'), / old\.sql$/m)
await mycelium('data', 'rm', 'shop/db:/var/lib/postgresql/old.sql')
assert.equal(
  await mycelium('exec', '--one-off', 'shop', 'db', 'ls', '/var/lib/postgresql'),
  'data\n',
)
const copy = join(folder, 'copy')
await mycelium('cp', 'shop/volume/data:/', copy)

const COUNT = `select count(*) from rows where id <= ${acknowledged}
  and text = md5(((id - 1) % ${BATCH_ROWS} + 1)::text)`
await deploy('data', '--disk', '1g')
assert.equal(await query(COUNT), `${acknowledged}`)
await query("insert into rows (text) values ('after')")

const plan = await deploy('restored', '--no-start')
assert.match(plan, /volume shop_restored: starts empty\n.*volume shop_data .*left behind/)
await mycelium('cp', `${copy}/.`, 'shop/volume/restored:/')
await mycelium('data', 'delete-volume', 'shop', 'data')
await mycelium('start', 'shop')
assert.equal(await query(COUNT), `${acknowledged}`)
assert.match(await node.type(['audit', 'show']), /project-copy .*direction=out/)

// A one-off container ends with a daemon that is killed. Its lock shows whether it still runs.
const LOCKS = "select count(*) from pg_locks where locktype = 'advisory'"
const holding = `{ echo 'select pg_advisory_lock(1);'; sleep 1d; } | { ${client}; }`
node.type(['exec', '--one-off', 'shop', 'db', 'sh', '-c', holding]).catch(() => {})
const untilLocks = (count: string): Promise<unknown> =>
  formation.wait(
    async () => ((await query(LOCKS)) === count ? undefined : 'not yet'),
    'the lock',
    WAIT_MS_MAX,
  )
await untilLocks('1')
await node.killDaemon()
node.up()
await untilLocks('0')
note('the one-off container has ended with its daemon')
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
