/**
 * usage: disk-changes.ts BUNDLE FOLDER MODE STEP..., as the first process of a PID and a network
 * namespace
 *
 * Deploys a project on two machines in a `--survive` mode, and compares its data after each step:
 *
 * - a mode: changes to it
 * - `fill`: fills the guest's disks completely, and grows them
 * - `kill`: kills the daemon while it changes the project to `memory`
 * - `crowd`: tries to leave `restart` with volumes that do not fit on the disk
 * - `outage`: cuts the power of the machine with the volumes during a change from `restart`
 * - `failover`: makes the standby take over
 */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { globSync, mkdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Deployed, DrillLan } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'

const [bundle = '', folder = '', first = '', ...steps] = process.argv.slice(2)
process.argv[1] = bundle
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)
const NAME = 'notes'
const GROWTH_MEBIBYTES = 256
const WAIT_MS_MAX = 300_000

const COMPOSE = `services:
  web:
    image: mycelium-busybox:1
    command: httpd -f -h /named
    stop_signal: SIGKILL
    ports: ["80:80"]
    volumes: ["named:/named", "/anonymous", "./bound:/bound"]
    environment: { ADMIN_PASSWORD: "\${ADMIN_PASSWORD}" }
volumes:
  named:
`
const WRITE = `cd /named && echo welcome > index.html
  head -c 8000000 /dev/urandom > random && ln random linked && ln -s random symbolic
  chown 70:71 random && chmod 4640 random && mkfifo pipe
  dd if=/dev/urandom of=sparse bs=4096 count=1 seek=5000 2> /dev/null`
/** Each step adds to the data, so that an older copy cannot pass for the current one. */
const APPEND = 'for one in named anonymous bound; do echo "$0" >> /$one/log; done'
const READ = `cd /named && sha256sum random sparse log /anonymous/log /bound/log
  stat -c '%N %F %u %g %a %h %Y' * && du -k sparse && echo $ADMIN_PASSWORD && hostname`
/** Allocating is cheaper than writing. The container's own files are on the data disk. */
const FILL = `for folder in /named /; do
    for size in 67108864 4194304 262144 4096; do
      while busybox fallocate -l $size $folder/filler$((count += 1)); do :; done
    done
  done 2> /dev/null; ! head -c 100000 /dev/zero > /named/filler`

const lan = await DrillLan.form({ folder, signal: new AbortController().signal, note }, 5)
const [one, other] = lan.nodes
const project = join(folder, NAME)
mkdirSync(join(project, 'bound'), { recursive: true })
writeFileSync(join(project, 'bound', 'log'), '')
writeFileSync(join(project, 'compose.yaml'), COMPOSE)
const { archivePath } = await prepareContainerArchive('busybox')
let diskMebibytes = 512

await deploy('--survive', first, '--disk', `${diskMebibytes}`, '--memory', '512', '--cpus', '1')
await inside(WRITE)
const { address } = await lan.waitProtected(NAME)
let expected = await inside(`${APPEND}; ${READ}`, 'first')
const failures: unknown[] = []
// A boot is expensive, so one failure does not end the run.
for (const step of steps) {
  note(`step: ${step}`)
  await takeStep(step).catch(async (error: unknown) => {
    const said = await other.type(['vm', 'console', NAME]).catch(String)
    note(`failed: ${String(error)}\n${said}`)
    failures.push(error)
  })
}
assert.deepEqual(failures, [])
note(`all held:\n${expected}`)
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)

async function takeStep(step: string): Promise<void> {
  if (step === 'fill') await fillAndGrow()
  else if (step === 'kill') await killDuringChange()
  else if (step === 'crowd') await refuseCrowded()
  else if (step === 'outage') await cutPowerDuringChange()
  else if (step === 'failover') await one.command('vm.failover', { name: NAME })
  else await convert(step)
  assert.equal((await lan.waitProtected(NAME)).address, address)
  const [found, next = ''] = (await inside(`${READ}; echo =; ${APPEND}; ${READ}`, step)).split(
    '=\n',
  )
  assert.equal(found, expected)
  expected = next
  assert.equal(fetchPage(), 'welcome\n')
  await checkStorage()
}

async function deploy(...options: string[]): Promise<Deployed> {
  const line = ['deploy', project, '--archive', archivePath, ...options, '-o', 'json']
  const done = JSON.parse(await one.type(line)) as Deployed
  note(`deployed with ${options.join(' ')}: ${done.changes.join('; ')}`)
  return done
}

async function inside(script: string, ...words: string[]): Promise<string> {
  return await other.type(['exec', NAME, 'web', 'sh', '-c', script, ...words])
}

async function convert(survive: string): Promise<void> {
  if (survive === 'restart') await assert.rejects(deploy('--survive', survive), /--yes/)
  const { project } = await deploy('--survive', survive, '--yes')
  assert.deepEqual([project.survive, project.state], [survive, 'running'])
  assert.match(await inside('df /named'), survive === 'restart' ? /vdc/ : /vda/)
}

async function fillAndGrow(): Promise<void> {
  // The engine may be unable to record that the command has ended.
  note(await inside(`${FILL}; df -k /named /`).catch(String))
  diskMebibytes += GROWTH_MEBIBYTES
  await deploy('--disk', `${diskMebibytes}`)
  const free = await inside(`stat -f -c '%a %S' /named / && rm /named/filler* /filler*`)
  for (const line of free.trim().split('\n')) {
    const [blocks = 0, blockBytes = 0] = line.split(' ').map(Number)
    assert(blocks * blockBytes > (GROWTH_MEBIBYTES / 2) * 2 ** 20, free)
  }
}

/** The project must boot again without a command, once the daemon is back. */
async function killDuringChange(): Promise<void> {
  const interrupted = assert.rejects(deploy('--survive', 'memory'))
  await until('a partial copy', () => globSync(join(folder, 'node-?/disks/*/volume')).length > 0)
  await one.killDaemon()
  await interrupted
  one.up()
  await until('the project', () => fetchPage() !== '')
  // The change was undone, unless it was faster than the kill.
  const { survive = 'memory' } = (await other.command('vm.show', { name: NAME })).vm
  note(`it has booted with --survive ${survive}`)
}

/** The daemon refuses while the guest runs. Otherwise the guest does, when it boots to copy. */
async function refuseCrowded(): Promise<void> {
  const half = `${diskMebibytes * 2 ** 19}`
  await inside('for one in /named /; do busybox fallocate -l $0 $one/filler; done', half)
  await assert.rejects(deploy('--survive', 'disk'), /do not fit .* add --disk \d+/)
  await one.type(['stop', NAME])
  await assert.rejects(deploy('--survive', 'disk'), /keeps its data.*add a larger --disk/)
  await one.type(['start', NAME])
  await inside('rm /named/filler /filler')
}

/** The project must wait for that machine, and then boot there without a command. */
async function cutPowerDuringChange(): Promise<void> {
  await inside('sync')
  const { runner } = await lan.waitProtected(NAME)
  const survivor = runner === one ? other : one
  const line = ['deploy', project, '--archive', archivePath, '--survive', 'disk']
  const refusal = survivor.type(line).catch(String)
  const hasBegun = async (): Promise<string | undefined> =>
    (await survivor.command('vm.show', { name: NAME })).vm.convertsTo ? undefined : 'not yet'
  await lan.formation.wait(hasBegun, 'the change', WAIT_MS_MAX)
  await runner.pullPlug()
  try {
    assert.match(await refusal, /stays stopped.*its volumes are on/)
    await assert.rejects(survivor.type(['data', 'volumes', NAME]), /stays stopped/)
    note(await survivor.type(['ps', NAME]))
  } finally {
    await runner.restorePower()
  }
  await until('the project', () => fetchPage() !== '')
}

/** Checks that every copy has the full size, and that no old one is left. */
async function checkStorage(): Promise<void> {
  const { survive = 'memory' } = (await one.command('vm.show', { name: NAME })).vm
  const sizesOf = (pattern: string): number[] =>
    globSync(join(folder, pattern)).map((path) => statSync(path).size / 2 ** 20)
  const both = [diskMebibytes, diskMebibytes]
  assert.deepEqual(sizesOf('node-?/disks/*/volume/image'), survive === 'memory' ? both : [])
  assert.deepEqual(sizesOf('node-?/disks/*/scratch'), survive === 'restart' ? both : [])
  const { volumes } = await one.command('volume.list', {})
  assert.deepEqual(
    volumes.flatMap(({ copies, sizeBytes }) => copies.map(() => sizeBytes / 2 ** 20)),
    survive === 'memory' ? [] : both,
  )
}

/** Requests the page from the LAN. Returns an empty text if that fails. */
function fetchPage(): string {
  const script = `fetch('http://${address}', { signal: AbortSignal.timeout(30_000) })
    .then((response) => response.text()).then((text) => process.stdout.write(text))`
  const [program = '', ...args] = [...lan.laptop.prefix, process.execPath, '-e', script]
  return spawnSync(program, args, { encoding: 'utf8' }).stdout
}

async function until(what: string, isSo: () => boolean): Promise<void> {
  await lan.formation.wait(() => Promise.resolve(isSo() ? undefined : 'not yet'), what, WAIT_MS_MAX)
}
