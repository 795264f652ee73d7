/**
 * usage: failed-migration.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * Deploys a new version of a project with PostgreSQL, whose migration deletes rows, and goes back
 * by each of the ways that a user has.
 */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { BackupOverview } from '@mycelium/backup/component'
import { DrillLan } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)
const project = join(folder, 'shop')

const composeOf = (version: number, migration: string, watch: string): string => `services:
  db:
    image: db:${version}
    environment: { POSTGRES_PASSWORD: "\${DB_PASSWORD}" }
    volumes: ["data:/var/lib/postgresql"]
    ports: ["${5430 + version}:5432"]
    healthcheck: { test: [CMD, psql, -c, ""], interval: 1h, start_period: 10m, start_interval: 5s }
  migrate:
    image: db:${version}
    environment: { PGHOST: db, PGPASSWORD: "\${DB_PASSWORD}" }
    command: [psql, -v, ON_ERROR_STOP=1, ${migration}]
    depends_on: { db: { condition: service_healthy } }
    ${watch}
volumes:
  data:
`
const FIRST = `-c, "create table if not exists items (n int)"`
const BAD = `-c, "delete from items", -c, "select nothing"`
const WATCHED = 'deploy: { update_config: { failure_action: rollback } }'

const lan = await DrillLan.form({ folder, signal: new AbortController().signal, note }, 5)
const [one, other] = lan.nodes
const run = (line: string): Promise<string> => other.type(line.split(' '))
const sql = async (name: string, text: string): Promise<string> =>
  (await one.type(['exec', name, 'db', 'psql', '-At', '-c', text])).trim()

async function deploy(version: number, migration: string, watch = ''): Promise<void> {
  writeFileSync(join(project, 'compose.yaml'), composeOf(version, migration, watch))
  const { archivePath } = await prepareContainerArchive('postgres', { tag: `db:${version}` })
  const size = ['--survive', 'disk', '--disk', '2g', '--memory', '512', '--cpus', '1']
  await one.type(['deploy', project, '--archive', archivePath, '--yes', ...size])
}

/** Returns the image of the database, its published port and its number of rows. */
async function stateOf(name: string): Promise<string> {
  const [view] = (await one.command('project.list', { name })).projects
  const { ports = [] } =
    (await one.command('house.list', {})).vms.find(({ vm }) => vm === name) ?? {}
  const image = view?.services.find((service) => service.name === 'db')?.image
  return `${image} ${ports.join()} ${await sql(name, 'select count(*) from items')}`
}

mkdirSync(project)
await deploy(1, FIRST)
await sql('shop', 'insert into items select generate_series(1, 1000)')

note('a migration fails, and rollback returns image, port and rows')
await deploy(2, BAD).catch(() => {})
assert.equal(await stateOf('shop'), 'db:2 5432:5432/tcp 0')
await run('rollback shop --yes')
assert.equal(await stateOf('shop'), 'db:1 5431:5431/tcp 1000')

note('failure_action does so by itself')
await assert.rejects(deploy(2, BAD, WATCHED), /were rolled back/)
assert.equal(await stateOf('shop'), 'db:1 5431:5431/tcp 1000')

note('--keep-data returns image and port only')
await deploy(2, FIRST)
await sql('shop', 'insert into items values (0)')
await run('rollback shop --keep-data --yes')
assert.equal(await stateOf('shop'), 'db:1 5431:5431/tcp 1001')

note('its backup passes the test, and can be restored beside it')
mkdirSync(join(folder, 'backups'))
await run(`backup to ${join(folder, 'backups')}`)
await run('backup run')
const { items } = JSON.parse(await run('backup test shop -o json')) as BackupOverview
assert.match(items[0]?.tested?.summary ?? '', /1 healthy/)
await run('stop shop')
await run('restore shop --as old')
await run('start old')
assert.equal(await stateOf('old'), 'db:1  1001')
process.exit(0)
