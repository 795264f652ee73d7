/**
 * usage: shares.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * Deploys a project on two machines that appends numbered lines to an NFS and an SMB share. Then it
 * fails the machines 20 times, and runs and boots the guest without the NAS.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Deployed, DrillLan, injectFailure } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { startNas } from '../nas.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const name = 'film'
const [SLACK, WAIT_MS_MAX, DEATHS] = [3, 200_000, 20]
/** The first address of the LAN's range. The NAS admits no other. */
const ADDRESS = '10.203.0.240'
const PASSWORD = `a b'c"d\\e$f=ü#9471`
const KINDS = ['plug', 'cut', 'machine', 'freeze', 'node'] as const
/** Whether the victim runs the guest, and whether it holds the address. */
const TURNS = [
  { runs: true, holds: true },
  { runs: false, holds: true },
  { runs: true, holds: true },
  { runs: true, holds: false },
] as const

const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)
const lan = await DrillLan.form({ folder, signal: new AbortController().signal, note }, SLACK)
const [one, other] = lan.nodes
const { laptop: nas } = lan
const exported = join(folder, 'nas')
startNas({ folder: exported, prefix: nas.prefix, client: ADDRESS, password: PASSWORD })
mkdirSync(join(exported, 'nfs/new films'))
const files = [join(exported, 'nfs/new films/zählung'), join(exported, 'smb/zählung')]

/** Each line opens the file again, so a guest that repeated itself would append a line twice. */
const COMPOSE = `services:
  writer:
    image: mycelium-busybox:1
    command:
      - sh
      - -c
      - |
        n=1
        while echo $$n >> /nfs/zählung && echo $$n >> /smb/zählung; do n=$$((n+1)); sleep 0.2; done
    restart: unless-stopped
    stop_signal: SIGKILL
    network_mode: none
    volumes: ["/mnt/media/new films:/nfs", "papers:/smb"]
volumes:
  papers:
    driver_opts: { type: cifs, device: "//${nas.address}/papers", o: "uid=1000" }
`

const linesOf = (file: string): string[] =>
  existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : []
const counts = (): number[] => files.map((file) => linesOf(file).length)

async function until(what: string, check: () => Promise<boolean> | boolean): Promise<void> {
  const problem = async (): Promise<string | undefined> => ((await check()) ? undefined : 'not yet')
  await lan.formation.wait(() => problem().catch(String), what, WAIT_MS_MAX)
}

/** Waits for more lines than can have been on their way. */
async function untilWritten(): Promise<void> {
  const before = counts()
  await until('new lines', () => counts().every((count, at) => count > (before[at] ?? 0) + 2))
}

function checkLines(): void {
  for (const lines of files.map(linesOf))
    assert.deepEqual(
      lines,
      Array.from(lines.keys(), (at) => `${at + 1}`),
    )
}

/** Returns the NAS's connections, as pairs of its own and the client's endpoint. */
function connections(): string[] {
  const [program, ...args] = [...nas.prefix, 'ss', '-Htn', 'state', 'established']
  const lines = execFileSync(program, args, { encoding: 'utf8' }).trim().split('\n')
  return lines.map((line) => line.trim().split(/\s+/).slice(2).join(' ')).sort()
}

/** Returns the connections of the two mounts, at a moment when no probe of a share adds its own. */
async function mountConnections(): Promise<string[]> {
  let all: string[] = []
  await until('exactly two connections from the guest', () => {
    all = connections()
    return all.filter((pair) => pair.includes(ADDRESS)).length === 2
  })
  return all
}

async function deploy(at: typeof one, ...options: string[]): Promise<Deployed> {
  const { archivePath } = await prepareContainerArchive('busybox')
  const words = ['deploy', join(folder, name), '--archive', archivePath, ...options, '-o', 'json']
  return JSON.parse(await at.type(words)) as Deployed
}

async function addPapers(password: string): Promise<void> {
  const login = ['--user', 'root', '--password-file', '-', '--replace']
  await one.type(['share', 'add', 'papers', `smb://${nas.address}/papers`, ...login], password)
}

async function fail(number: number): Promise<void> {
  const [how = 'plug', turn = TURNS[0]] = [
    KINDS[number % KINDS.length],
    TURNS[number % TURNS.length],
  ]
  let parts = await lan.waitProtected(name)
  const victim = turn.holds ? parts.holder : lan.otherThan(parts.holder)
  if (turn.runs !== (victim === parts.runner)) {
    await victim.command('vm.migrate', { name })
    parts = await lan.waitProtected(name)
  }
  const [survivor, shown] = [lan.otherThan(victim), await victim.command('vm.show', { name })]
  const recover = await injectFailure(how, { victim, shown, asker: survivor })
  const failedAt = performance.now()
  await untilWritten()
  const seconds = ((performance.now() - failedAt) / 1_000).toFixed(1)
  await until('the takeover', async () => {
    const { vm } = await survivor.command('vm.show', { name })
    const { vms } = await survivor.command('house.list', {})
    return vm.node === survivor.id && vms[0]?.holder === survivor.id
  })
  const roles = `guest: ${victim === parts.runner}, address: ${victim === parts.holder}`
  note(`failure ${number + 1}, ${how} (${roles}): lines go on after ${seconds} s`)
  checkLines()
  await recover()
}

async function runWithoutNas(): Promise<void> {
  const isShown = (state: RegExp, count: number) => async (): Promise<boolean> => {
    const shown = await other.type(['ps'])
    return state.test(shown) && shown.split(/The share \w+ is unreachable/).length === count + 1
  }
  await nas.setConnected?.(false)
  await until('the report of both unreachable shares', isShown(/film is degraded/, 2))
  await nas.setConnected?.(true)
  await untilWritten()
  await until('the end of that report', isShown(/film is running.*memory: /s, 0))
}

async function bootWithoutNas(): Promise<void> {
  await one.command('vm.stop', { name })
  await nas.setConnected?.(false)
  await one.command('vm.start', { name })
  let shown = ''
  await until('the report of the missing share', async () => {
    shown = await other.type(['ps'])
    return /film is degraded.*writer +waiting.*waits for the share \w+.*does not answer/s.test(
      shown,
    )
  })
  note(shown)
  await nas.setConnected?.(true)
  await untilWritten()
  assert.match(await other.type(['ps']), /film is running/)
}

function checkPasswordIsSealed(): void {
  const kept = globSync(join(folder, 'node-?/**')).filter(
    (path) =>
      !/[/](disks|images)[/]/.test(path) && statSync(path, { throwIfNoEntry: false })?.isFile(),
  )
  assert(kept.some((path) => path.includes('raft')) && kept.some((path) => path.includes('audit')))
  for (const path of kept) assert(!readFileSync(path).includes(PASSWORD.slice(-8)), path)
}

mkdirSync(join(folder, name))
writeFileSync(join(folder, name, 'compose.yaml'), COMPOSE)
await one.type(['share', 'add', 'media', `nfs://${nas.address}/media`])
const first = '--share /mnt/media=media --cpus 1 --memory 512 --survive memory'.split(' ')
await addPapers('a wrong password')
// A guest boots faster without a standby.
const refused = deploy(one, ...first, '--standbys', '0')
await assert.rejects(refused, /share papers cannot be mounted.*Permission denied/)
await addPapers(PASSWORD)
await deploy(one, ...first, '--standbys', '1')
await untilWritten()
const connected = await mountConnections()
note(`the guest writes over ${connected.join(' and ')}`)
assert.equal((await deploy(other)).outcome, 'unchanged')
await assert.rejects(one.type(['share', 'remove', 'media']), /is used by film/)
checkPasswordIsSealed()

for (let number = 0; number < DEATHS; number++) await fail(number)
await untilWritten()
checkLines()
assert.deepEqual(await mountConnections(), connected)
note(`${counts().join(' and ')} lines are there once, over the same two connections`)

await lan.waitProtected(name)
await runWithoutNas()
checkLines()
await bootWithoutNas()
await lan[Symbol.asyncDispose]()
process.exit(0)
