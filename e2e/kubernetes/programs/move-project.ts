/**
 * usage: move-project.ts BUNDLE FOLDER ARCHIVE, as the first process of a PID namespace
 *
 * Types the commands of the manual that move a project with PostgreSQL to Kubernetes and back. Each
 * move is first given up half way, and undone. A client on another machine inserts rows
 * until a step ends its connection, and every acknowledged row must be there afterwards.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { STOCK_PROGRAMS } from '@mycelium/test-support/stock-programs'
import { Cluster } from '../kubernetes-cluster.ts'
import { readMovePage } from '../move-page.ts'

const STEP_MS_MAX = 600_000
const INSERT = 'insert into rows values (gen_random_uuid()) returning id \\watch 0.2\n'

const [bundle = '', folder = '', archive = ''] = process.argv.slice(2)
process.argv[1] = bundle
const cluster = await Cluster.create(folder, AbortSignal.timeout(1_700_000))
const [server, , agent] = cluster.machines
const page = readMovePage()
const project = join(folder, 'shop')
/** The image's files, which give the client its `psql`. */
const clientRoot = join(folder, 'client')
const acknowledged: string[] = []

interface Database {
  readonly host: string
  readonly port: number
  readonly password: string
}

/** Runs commands in the project's directory on the server, and stops at the first that fails. */
async function type(commands: string): Promise<string> {
  const variables = [
    `MYCELIUM_DATA_DIR=${join(folder, server.name)}`,
    `MYCELIUM_CONFIG_DIR=${join(folder, 'no-config')}`,
    `KUBECONFIG=${join(folder, 'kubeconfig')}`,
    `KUBECACHEDIR=${join(folder, 'cache-dir')}`,
    `PATH=${STOCK_PROGRAMS}:${process.env['PATH']}`,
  ]
  const script = `node=$1 bundle=$2; mycelium() { "$node" "$bundle" "$@"; }\n${commands}`
  const shell = ['sh', '-exc', script, 'sh', process.execPath, bundle]
  return await server.run(['env', '-C', project, ...variables, ...shell], '', STEP_MS_MAX)
}

/** Types the blocks below a heading of the page, or only the first `count` of them. */
async function follow(heading: string, count?: number): Promise<void> {
  const blocks = page.steps.get(heading)
  assert(blocks, `the page has no commands below "${heading}"`)
  for (const [index, block] of blocks.slice(0, count).entries()) {
    await type(block)
    cluster.say(`${heading}: step ${index + 1} of ${blocks.length}`)
  }
}

function psqlOf({ host, port, password }: Database): string[] {
  const address = `postgresql://postgres:${password}@${host}:${port}?connect_timeout=20`
  return ['chroot', clientRoot, 'psql', '-qAt', '-v', 'ON_ERROR_STOP=1', address]
}

const query = (database: Database, sql: string): Promise<string> =>
  cluster.outsider.run([...psqlOf(database), '-c', sql])

async function checkRows(database: Database): Promise<void> {
  const ids = await cluster.until('', () => query(database, 'select id from rows'))
  const found = new Set(ids.split('\n'))
  assert.deepEqual(
    acknowledged.filter((id) => !found.has(id)),
    [],
  )
  cluster.say(`${database.host}:${database.port} has all ${acknowledged.length} rows of the client`)
}

/** Runs `steps` while a client inserts rows. They must end its connection. */
async function whileWriting(database: Database, steps: () => Promise<void>): Promise<void> {
  const client = cluster.outsider.start(psqlOf(database))
  const [complaint, closed] = [text(client.stderr), once(client, 'close')]
  const lines = createInterface(client.stdout).on('line', (id) => id && acknowledged.push(id))
  client.stdin.end(INSERT)
  await Promise.race([once(lines, 'line'), closed])
  if (client.exitCode !== null) assert.fail(await complaint)
  await steps()
  await cluster.until('', () => assert.notEqual(client.exitCode, null, 'the client is connected'))
  await closed
}

/** The page's last command of the copy must notice a file that differs. */
async function damageCopy(): Promise<void> {
  const [, copy = ''] = page.steps.get('Move to Kubernetes') ?? []
  await cluster.kubectl('-n shop exec copy -- sh -c', 'echo >> $PGDATA/PG_VERSION')
  await assert.rejects(type(copy.trim().split('\n').at(-1) ?? ''), { code: 1, stdout: /differ/ })
}

async function deploy(): Promise<Database> {
  await server.node.type(['lan', 'range', '10.203.0.240-249'])
  const size = '--survive disk --standbys 0 --disk 2g --memory 512 --cpus 1'.split(' ')
  await server.node.type(['deploy', project, '--archive', archive, '--yes', ...size])
  const [{ address: host = '' } = {}] = (await server.node.command('house.list', {})).vms
  const [, password = ''] = (await type('mycelium data passwords shop')).trim().split('=')
  const database = { host, port: 5432, password }
  await cluster.until('the project answers', () => query(database, ''))
  await query(database, 'create table rows (id uuid primary key)')
  // The project's files of this table are stale once Kubernetes has dropped it.
  await query(database, 'create table dropped as select generate_series(1, 1000)')
  return database
}

for (const path of [project, clientRoot]) mkdirSync(path)
for (const [name, content] of page.files) writeFileSync(join(project, name), content)
execFileSync('tar', ['-xf', archive, '-C', clientRoot, 'layer.tar'])
execFileSync('tar', ['-xf', join(clientRoot, 'layer.tar'), '-C', clientRoot])

await cluster.runAndExit(async () => {
  const inProject = await deploy()
  await cluster.enable([server, agent])
  for (const machine of [server, agent]) await cluster.importImages(machine, archive)
  const atServer = { ...inProject, host: server.node.address, port: 30_432 }
  const atAgent = { ...atServer, host: agent.node.address }

  await whileWriting(inProject, () => follow('Move to Kubernetes', 2))
  await damageCopy()
  await follow('Undo a move to Kubernetes')
  await checkRows(inProject)

  await whileWriting(inProject, () => follow('Move to Kubernetes'))
  for (const database of [atServer, atAgent]) await checkRows(database)
  const secret = await cluster.kubectl('-n shop exec shop-db-0 -- sh -c', 'echo $POSTGRES_PASSWORD')
  assert.equal(secret.trim(), inProject.password)
  await query(atServer, 'drop table dropped')

  await whileWriting(atServer, () => follow('Move back', 1))
  await follow('Undo a move back')
  await checkRows(atAgent)

  await whileWriting(atAgent, () => follow('Move back'))
  await checkRows(inProject)
}, [])
