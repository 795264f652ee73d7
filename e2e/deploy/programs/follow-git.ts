/**
 * usage: follow-git.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * The admin of a namespace deploys from a repository with a deploy key, and the project follows it
 * through a good commit, a bad one, and one that would lose data. Her laptop also has the git
 * server and the registry.
 */
import assert from 'node:assert/strict'
import { execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { startLocalRegistry } from '@mycelium/compose/testing'
import { DrillLan } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import type { GitServer } from '@mycelium/test-support/git-server'
import { pushArchive } from '../../support/push-archive.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const SLACK = 10
const CLIENT = `process.stdout.write(await (await fetch(process.argv[1])).text())`

const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)
const lan = await DrillLan.form({ folder, signal: new AbortController().signal, note }, SLACK)
const { laptop, nodes } = lan
const [node] = nodes
const home = join(folder, 'laptop')
mkdirSync(home)

// This process cannot reach the LAN, so it fills the registry through a local one.
execFileSync('ip', ['link', 'set', 'lo', 'up'])
const own = await startLocalRegistry({ prefix: [], address: '127.0.0.1', directory: folder })
const { archivePath } = await prepareContainerArchive('busybox')
await pushArchive(archivePath, new URL(`http://${own.host}/v2/busybox/`))
const registry = await startLocalRegistry({ ...laptop, directory: folder })

const program = [...process.execArgv, join(import.meta.dirname, 'git-host.ts'), laptop.address]
const host = spawn('env', [`TMPDIR=${home}`, ...laptop.prefix, process.execPath, ...program], {
  stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
})
const [git] = (await once(host, 'message')) as [GitServer]
const env = { ...process.env, MYCELIUM_CONFIG_DIR: home, NODE_EXTRA_CA_CERTS: git.certificateFile }

async function onLaptop(...words: readonly string[]): Promise<string> {
  const line = [...laptop.prefix, process.execPath, ...words]
  const running = promisify(execFile)('env', line, { env, cwd: home })
  running.child.stdin?.end()
  const { stdout, stderr } = await running
  return stderr + stdout
}

async function ann(line: string): Promise<string> {
  const said = await onLaptop('--no-addons', bundle, ...line.split(' '))
  note(`ann $ mycelium ${line}\n${said}`)
  return said
}

/** Pushes a version of the shop, and returns the start of its commit. */
async function push(page: string, changes: object = {}): Promise<string> {
  const web = {
    image: `${registry.host}/busybox`,
    command: ['httpd', '-f', '-h', '/site'],
    stop_signal: 'SIGKILL',
    environment: ['GREETING=${GREETING:?}'],
    ports: ['80:80'],
    volumes: ['./site:/site:ro', 'data:/data'],
    ...changes,
  }
  const compose = JSON.stringify({ services: { web }, volumes: { data: {} } })
  host.send({ 'shop/compose.yaml': compose, 'shop/site/index.html': page })
  const [commit] = (await once(host, 'message')) as [string]
  note(`pushed ${commit}`)
  return commit.slice(0, 12)
}

async function untilHistoryHas(wanted: RegExp): Promise<void> {
  let history = ''
  const check = async (): Promise<string | undefined> => {
    const { events } = await node.command('events.list', { subject: 'shop' })
    history = events.map(({ message }) => message).join('\n')
    return wanted.test(history) ? undefined : history
  }
  await lan.formation.wait(check, `the event ${wanted}`).catch(async (error: unknown) => {
    for (const line of ['ps', 'data deploy-log shop']) await ann(line).catch(console.error)
    throw error
  })
  note(history)
}

async function expectVersion(commit: string, page: string): Promise<void> {
  const said = await ann('ps')
  assert.match(said, new RegExp(`commit: ${commit} of ssh:.*; it follows later ones`))
  const [url = ''] = /http:\/\/\d\S+/.exec(said) ?? []
  assert.equal(await onLaptop('-e', CLIENT, url), page)
  assert.match(await ann('exec shop web cat /data/row /proc/1/environ'), /^kept.*GREETING=hello/s)
}

await node.type(['config', 'set', 'followSeconds', '10', '--try-seconds', '300'])
await node.type(['namespace', 'create', 'club'])
await node.type(['person', 'add', 'ann', '--grant', 'club=admin'])
writeFileSync(join(home, 'token'), await node.type(['person', 'invite', 'ann']))
writeFileSync(join(home, 'shop.env'), 'GREETING=hello\n')
await ann('login --token-file token')

const first = await push('one')
const options = `--path shop --env-file shop.env --insecure-registry ${registry.host} --cpus 1`
const byHttps = `deploy --git ${git.httpsUrl} ${options} --plan`
await assert.rejects(ann(byHttps), /club may not reach the LAN/)
await node.type(['namespace', 'set', 'club', '--lan'])
assert.match(await ann(byHttps), new RegExp(`commit +${first} of https:`))
await ann(`deploy --git ${git.sshUrl} --git-key ${git.keyFile} --follow ${options} --standbys 0`)
await untilHistoryHas(new RegExp(`shop was deployed from commit ${first}`))
await node.type(['exec', 'shop', 'web', 'sh', '-c', 'echo kept > /data/row'])
await expectVersion(first, 'one')

const good = await push('two')
await untilHistoryHas(new RegExp(`shop was updated to the commit ${good}`))
await expectVersion(good, 'two')

const bad = await push('three', { command: ['false'] })
await untilHistoryHas(new RegExp(`${bad} has failed: .*former version again`))
await expectVersion(good, 'two')

const careless = await push('four', { volumes: ['./site:/site:ro'] })
await untilHistoryHas(new RegExp(`${careless} has not started.*the volume shop_data`))
await expectVersion(good, 'two')

await node.type(['person', 'set', 'ann', '--grant', 'club=operate'])
await untilHistoryHas(/shop gets no new commits: ann may not do that/)
note('all held')
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
