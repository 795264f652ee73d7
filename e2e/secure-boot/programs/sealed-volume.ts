/**
 * usage: sealed-volume.ts BUNDLE FOLDER DISK MODE STEP..., as the first process of a PID and a
 * network namespace
 *
 * Runs the Debian of `sealed-disk.ts` on two machines in a `--survive` mode. Its console is the
 * client, and each line there proves an unlocked volume. The steps are the keys of `STEPS`.
 */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DrillLan } from '@mycelium/drills/testing'
import { makeCountingSystem } from '@mycelium/test-support/counting-system'
import { buildCloudSeed } from '../../../components/vms/src/core/cloud-seed.ts'

const [bundle = '', folder = '', disk = '', mode = '', ...steps] = process.argv.slice(2)
process.argv[1] = bundle
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)
const WAIT_MS_MAX = 120_000
const [BACKUPS, PASSPHRASE] = [join(folder, 'backups'), 'the passphrase of this test']
const OPTIONS = `--memory 384 --no-network --survive ${mode} --ttl 10000`

// A program in this directory takes the place of the second machine's own.
const programs = join(folder, 'programs')
mkdirSync(programs)
if (steps.includes('placement')) symlinkSync('/bin/false', join(programs, 'swtpm'))
const prefixes = [[], ['env', `PATH=${programs}:${process.env['PATH']}`]]
const lan = await DrillLan.form({ folder, signal: new AbortController().signal, note, prefixes }, 5)
const [one, other] = lan.nodes
/** The machine through which the test acts. It is never one that is down. */
let at = one
const run = (line: string): Promise<string> => at.type(line.split(' '))
const show = async (name = 'box') => (await at.command('vm.show', { name })).vm
const active = async () => ((await show()).node === one.id ? one : other)

/** Waits until `check` resolves with no complaint. A failed assertion ends the program. */
function until(what: string, check: () => Promise<string | undefined>): Promise<unknown> {
  const complain = (error: unknown): string => {
    if (error instanceof assert.AssertionError) throw error
    return String(error)
  }
  return lan.formation.wait(() => check().catch(complain), what, WAIT_MS_MAX)
}

interface Round {
  readonly boot: number
  readonly round: number
  readonly tpm: number
  readonly disk: number
}

/** Waits for a line of the guest that `isWanted`, and returns the first. */
async function nextRound(isWanted: (round: Round) => boolean, name = 'box'): Promise<Round> {
  let found: Round | undefined
  await until(`a round of ${name}`, async () => {
    found = (await roundsOf(name)).find(isWanted)
    return found ? undefined : (await at.command('vm.console', { name })).lines.slice(-5).join('|')
  })
  note(`${name}: ${JSON.stringify(found)}`)
  return found!
}

/** Returns the rounds on the console, and checks that the TPM and the disk agree in each. */
async function roundsOf(name: string): Promise<Round[]> {
  const { lines } = await at.command('vm.console', { name })
  const panic = lines.findIndex((line) => line.includes('Kernel panic'))
  assert.ok(panic < 0, lines.slice(0, panic).slice(-20).join('\n'))
  return lines.flatMap((line) => {
    const match = /^secure (\d) boot (\d+) round (\d+) tpm (\d+) disk (\d+)$/.exec(line)
    if (!match) return []
    const [secure, boot = 0, round = 0, tpm = 0, disk = 0] = match.slice(1).map(Number)
    assert.equal(secure, 1)
    // A boot may have ended between the raise of the counter and that of its copy.
    assert.ok(tpm === disk + 1 || (round === 1 && tpm === disk + 2), line)
    return { boot, round, tpm, disk }
  })
}

/** Waits for protection, and returns the last round. */
async function lastRound(): Promise<Round | undefined> {
  await until('protection', async () => {
    const { isProtected, message } = await show()
    return isProtected ? undefined : message
  })
  return (await roundsOf('box')).at(-1)
}

/** Waits for protection, and returns a round as soon as the client has seen it. */
async function freshRound(): Promise<Round> {
  const seen = (await lastRound())?.tpm ?? 0
  await nextRound(({ tpm }) => tpm > seen)
  return (await roundsOf('box')).at(-1)!
}

/** Expects that the guest goes on from a round, with a boot or without. */
async function expectAfter(seen: Round, isRebooted: boolean): Promise<void> {
  const boot = seen.boot + Number(isRebooted)
  const next = await nextRound((now) => now.boot === boot && (isRebooted || now.tpm > seen.tpm + 1))
  assert.ok(next.tpm > seen.tpm, `the counter is ${next.tpm}, after a client saw ${seen.tpm}`)
  if (!isRebooted) assert.equal(next.tpm - next.round, seen.tpm - seen.round)
}

/** Saves the disk, lets the counter go on, and returns a check of the first boot from that save. */
async function saveBy(save: () => Promise<unknown>): Promise<(name?: string) => Promise<void>> {
  const before = (await lastRound()) ?? (await freshRound())
  await save()
  const after = await freshRound()
  await nextRound(({ tpm }) => tpm > after.tpm + 1)
  return async (name) => {
    const { tpm } = await nextRound(({ boot }) => boot === before.boot + 1, name)
    assert.ok(tpm > before.tpm && tpm <= after.tpm + 2, `${tpm}, saved before ${after.tpm}`)
  }
}

/** Returns the user of each swtpm on both machines. */
function usersOfSwtpm(): number[] {
  return [...one.pids, ...other.pids].flatMap((pid) => {
    try {
      const [, uid] =
        /^Name:\tswtpm$.*^Uid:\t(\d+)/ms.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? []
      return uid === undefined ? [] : Number(uid)
    } catch {
      return [] // It has just ended.
    }
  })
}

async function backUp(): Promise<void> {
  mkdirSync(BACKUPS)
  await at.type(['backup', 'to', BACKUPS, '--passphrase-file', '-'], PASSPHRASE)
  await until('the backup', async () => {
    const { activity, items } = await at.command('backup.show', {})
    return activity ?? (items.length > 0 && items.every(({ saved }) => saved) ? undefined : 'none')
  })
}

async function remove(name: string): Promise<void> {
  await run(`vm stop ${name} --force`)
  await run(`vm delete ${name}`)
}

const STEPS: Readonly<Record<string, () => Promise<void>>> = {
  async create() {
    await run(`vm create box --image debian --tpm --secure-boot --cdrom drivers ${OPTIONS} -o json`)
    await nextRound(({ boot }) => boot === 1)
    assert.match(await run('vm show box'), /uefi with Secure Boot, .*TPM 2.0, second CD drivers/)
    assert.deepEqual(new Set(usersOfSwtpm()), new Set([65_534]))
  },
  async takeover() {
    const failing = await active()
    at = lan.otherThan(failing)
    const seen = await freshRound()
    await failing.pullPlug()
    await expectAfter(seen, mode === 'disk')
    await failing.restorePower()
  },
  async power() {
    const seen = await freshRound()
    await Promise.all(lan.nodes.map((node) => node.pullPlug()))
    await Promise.all(lan.nodes.map((node) => node.restorePower()))
    await expectAfter(seen, true)
  },
  async move() {
    const [seen, target] = [await freshRound(), lan.otherThan(await active())]
    await run(`vm migrate box --to ${target.id}`)
    assert.equal(await active(), target)
    await expectAfter(seen, false)
  },
  /** Kills the daemon that serves the volume, to which the TPM then connects again. */
  async daemon() {
    const [seen, serving] = [await freshRound(), await active()]
    await serving.killDaemon()
    serving.up()
    await expectAfter(seen, false)
  },
  async rollback() {
    const check = await saveBy(() => run('snapshot box first'))
    await run('vm stop box --force')
    await run('rollback box --to first --yes')
    await run('vm start box -o json')
    await check()
  },
  async clone() {
    const check = await saveBy(() => run('snapshot box second'))
    assert.match(await run('clone box twin --from second'), /a copy of the TPM of box/)
    await check('twin')
    await remove('twin')
  },
  /** Restores the VM when only the repository has its key and its images. */
  async restore() {
    const check = await saveBy(backUp)
    await remove('box')
    await until('the end of swtpm', async () => usersOfSwtpm().join() || undefined)
    for (const node of lan.nodes) {
      const listed = await node.type(['image', 'list', '-o', 'json'])
      for (const { name } of (JSON.parse(listed) as { images: { name: string }[] }).images)
        await node.type(['image', 'remove', name])
    }
    await run('restore box')
    await check()
  },
  /** Loses both machines, and recovers on one of them by the passphrase. It is the last step. */
  async recover() {
    const check = await saveBy(backUp)
    for (const node of lan.nodes) await node.loseEverything()
    at = one
    await one.type(['recover', BACKUPS, '--passphrase-file', '-'], PASSPHRASE)
    one.up()
    await check()
  },
  /** Passes over the machine whose swtpm is broken, until that is repaired. */
  async placement() {
    const wanted = { name: 'box', image: 'debian', network: false, tpm: true }
    const { hosts, unable = [] } = await at.command('vm.plan', wanted)
    assert.deepEqual([hosts, unable.map(({ node }) => node)], [[one.id], [other.id]])
    assert.match(unable[0]!.why, /cannot give the VM a TPM: swtpm has ended with exit code 1/)
    rmSync(join(programs, 'swtpm'))
    await until('a second host', async () => {
      const plan = await at.command('vm.plan', wanted)
      return plan.hosts.length === 2 ? undefined : JSON.stringify(plan)
    })
    await assert.rejects(run('vm create box --image debian --cdrom debian --no-network'), /an ISO/)
  },
  /** Refuses a loader that boots without Secure Boot. The firmware then tries the second CD. */
  async unsigned() {
    await run(`image import unsigned ${makeCountingSystem(folder, 'uefi')} --boot uefi`)
    const consoleOf = async (name: string, options: string, last: RegExp): Promise<string> => {
      await run(`vm create ${name} --image unsigned ${options} ${OPTIONS} -o json`)
      let text = ''
      await until(`${last} from ${name}`, async () => {
        text = (await at.command('vm.console', { name })).lines.join('\n')
        return last.test(text) ? undefined : `it has printed: ${text}`
      })
      await remove(name)
      return text
    }
    await consoleOf('open', '--tpm', /boot 1 clean 0/)
    const text = await consoleOf('shut', '--secure-boot --cdrom drivers', /failed .*DVD-ROM/)
    assert.match(text, /failed to load .*Access Denied/)
    assert.doesNotMatch(text, /boot 1/)
  },
}

writeFileSync(join(folder, 'drivers.iso'), buildCloudSeed({ name: 'drivers' }))
await run(`image import drivers ${join(folder, 'drivers.iso')} --boot uefi`)
await run(`image import debian ${disk} --boot uefi`)
for (const step of steps) {
  note(`step: ${step}`)
  await STEPS[step]!()
}
// A process that is killed reports no coverage.
for (const { name } of (await at.command('vm.list', {})).vms) await run(`vm stop ${name} --force`)
for (const node of lan.nodes) await node.stopDaemon()
note('done')
process.exit(0)
