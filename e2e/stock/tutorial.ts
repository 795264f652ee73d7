/**
 * Follows docs/tutorials/first-deploy.md on two stock machines whose firewalls are closed, and then
 * lets them fail under a client. It prints TAP, and stops at the first failure.
 *
 * Only the join code and the registry differ from the page. Since the machines reach no mirror,
 * their caches hold the Debian packages and the guest's system.
 */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { startLocalRegistry } from '../../packages/compose/src/testing/local-registry.ts'
import type { CommandResult } from '../../components/drills/src/testing.ts'
import { pushArchive } from '../support/push-archive.ts'
import { Terminal } from '../../packages/node/test/terminal.ts'
import { JOIN_CODE, readTutorialPage } from '../support/tutorial-page.ts'
import { eventually } from '../support/released-network.ts'
import { currentSite } from './isolation.ts'
import { createLan, SERVER } from './lan.ts'
import { Machine } from './machine.ts'
import { OWNER, writeBelow } from './root.ts'
import { SteadyClient } from './steady-client.ts'

/** A Debian package of the product. */
export interface Package {
  /** Its path on the machines. */
  readonly path: string
  readonly version: string
}

export interface TutorialInit {
  readonly layers: readonly string[]
  /** The image that the registry serves as `nginx`. */
  readonly archivePath: string
  readonly current: Package
  /** If set, the machines begin with this package, and get the current one after the deploy. */
  readonly released: false | Package
  /** For the long form: a newer package, and the package of a library that QEMU loads. */
  readonly update: false | { readonly newer: Package; readonly library: string }
}

const PROJECT = 'photos'
/** Bounds a wait for a guest, which is emulated. */
const GUEST_MS_MAX = 900_000
/** Bounds one step. It only ends a hang. */
const STEP_MS_MAX = 30 * 60_000

const { layers, archivePath, current, released, update } = JSON.parse(
  process.argv[2] ?? '',
) as TutorialInit
const lan = await createLan()
const machines = [1, 2].map((number) => new Machine({ lan, number, layers }))
const { commands, composeFile } = readTutorialPage(await startRegistry())
mkdirSync(join(lan.nas, 'garden'))
let stepCount = 0

const AS_OWNER = ['setpriv', '--reuid', OWNER, '--regid', OWNER, '--init-groups', '--reset-env']

await step('the machines boot with a firewall, and apt installs the package', async () => {
  await onBoth(async (machine) => {
    await machine.boot()
    await machine.run('ufw', '--force', 'enable')
    // QEMU recommends a desktop's libraries, which take minutes. One machine gets them.
    const isWhole = update && machine === machines[0]
    await install(
      machine,
      ...(isWhole ? [] : ['--no-install-recommends']),
      (released || current).path,
    )
  })
})
await step('up, join and witness add form a network', async () => {
  const [, code = ''] = new RegExp(`join (${JOIN_CODE.source})`).exec(await typeNext()) ?? []
  assert.match(await typeNext(code), /^joined garden: 2 machines\./m)
  assert.match(await typeNext(), /2 voters and a witness/)
  if (released) return
  await onBoth((machine) => assert.rejects(machine.run(...AS_OWNER, 'mycelium', 'ps'), /with sudo/))
})
const [url, client] = await step('deploy pulls the image by its name, and serves it', async () => {
  const found = new URL(/http:\/\/[\d.]+:8080/.exec(await typeNext())?.[0] ?? '')
  await untilServed(found)
  await untilProtected()
  return [found, new SteadyClient(found)] as const
})
if (released) await replacePackage(released, current)
await survives('drill failover', async () => {
  assert.match(await typeNext(), /^ok: a client waited .*connection survived/m)
})
// The host process that has taken over is still that of the release.
if (released) await renewProcesses()
const unplugged = await untilProtected()
await survives(`a pulled plug of ${unplugged.name}`, () => unplugged.pullPlug())
if (update) await runLongForm(update.newer, update.library)
console.log(`    1..${stepCount}`)
process.exit(0)

async function runLongForm(newer: Package, library: string): Promise<void> {
  await survives('its return as the standby', async () => {
    await unplugged.boot()
    await untilProtected()
  })
  await survives('a restart of the unit', () =>
    keepsGuest((active) => active.run('systemctl', 'restart', 'mycelium')),
  )
  await replacePackage(current, newer)
  await survives("an update of QEMU's library, after which needrestart restarts nothing", () =>
    keepsGuest(async (active) => {
      const daemon = (): Promise<string> => active.run('systemctl', 'show', '-PMainPID', 'mycelium')
      const before = await daemon()
      await install(active, '--reinstall', library)
      await active.run('needrestart', '-r', 'a')
      assert.equal(await daemon(), before)
      await untilStatus(active, new RegExp(`replaced: ${PROJECT} on .*\\n.*mycelium upgrade renew`))
    }),
  )
  await renewProcesses()
  await survives('a reboot of the active machine', async () => {
    await (await untilProtected()).reboot()
    await untilProtected()
  })
  await step('the project returns after both machines lose power', async () => {
    await onBoth((machine) => machine.pullPlug())
    await onBoth((machine) => machine.boot())
    await untilServed(url)
    await untilStatus(await untilProtected(), /^verdict +All is well\. Any one machine may fail\./m)
  })
  await runShutdowns()
}

/** Lets apt update one machine after the other. */
async function replacePackage(former: Package, next: Package): Promise<void> {
  await survives(
    `the update of the package from ${former.version} to ${next.version}`,
    async () => {
      for (const machine of machines) {
        const version = async (): Promise<string> =>
          (await ask<'status'>(machine, 'status', '--wait')).version
        assert.equal(await version(), former.version)
        await keepsGuest(() => install(machine, next.path))
        assert.equal(await version(), next.version)
      }
    },
  )
}

async function renewProcesses(): Promise<void> {
  await survives('the renewal of the processes that run replaced files', async () => {
    const active = await untilProtected()
    await untilStatus(active, /replaced:/)
    note(await active.run('mycelium', 'upgrade', 'renew', '--accept', 'standby'))
    await untilStatus(await untilProtected(), /^(?!.*replaced:)/s)
  })
}

/** Shuts both machines down as a UPS would. The project's rows are the lines of its page. */
async function runShutdowns(): Promise<void> {
  const rows: string[] = []
  const shutDown = async (machine: Machine): Promise<void> => {
    const row = `row ${rows.length + 1}`
    // Nothing syncs this write, so only a clean shutdown keeps it.
    const append = `echo ${row} >>/usr/share/nginx/html/rows`
    await machine.run('mycelium', 'exec', PROJECT, 'web', 'sh', '-c', append)
    rows.push(`${row}\n`)
    note(await machine.run('mycelium', 'shutdown'))
  }
  const untilRows = (): Promise<void> => {
    const read = async (): Promise<void> =>
      assert.equal(await (await fetch(new URL('/rows', url))).text(), rows.join(''))
    return eventually('the rows of the project', read, GUEST_MS_MAX)
  }
  await step('one command resumes both machines after a shutdown', async () => {
    const active = await untilProtected()
    await shutDown(active)
    const isDown = (one: Machine) => () =>
      assert.rejects(one.run('mycelium', 'status'), /shut down/)
    await onBoth((one) => eventually(`the end of ${one.name}`, isDown(one), GUEST_MS_MAX))
    note(await active.run('mycelium', 'resume', '--all'))
    await untilRows()
  })
  await step('a shutdown and a power cut lose no row, and need no command', async () => {
    const active = await untilProtected()
    await shutDown(active)
    await onBoth((machine) => machine.pullPlug())
    await machines.find((machine) => machine !== active)?.boot()
    await untilRows()
    await active.boot()
    await untilStatus(await untilProtected(), /^verdict +All is well\. Any one machine may fail\./m)
    await untilRows()
  })
}

/** Runs a step, and prints its result. After a failure it prints what the machines know. */
async function step<Result>(name: string, work: () => Promise<Result>): Promise<Result> {
  const startedAt = performance.now()
  const { promise: hang, reject } = Promise.withResolvers<never>()
  const timer = setTimeout(() => reject(new Error('the step hangs')), STEP_MS_MAX)
  stepCount++
  try {
    const result = await Promise.race([work(), hang])
    const seconds = Math.round((performance.now() - startedAt) / 1_000)
    console.log(`    ok ${stepCount} - ${name} (${seconds} s)`)
    return result
  } catch (error) {
    console.log(`    not ok ${stepCount} - ${name}`)
    note(String(error))
    const journal = ['journalctl', '--unit', 'mycelium', '--lines', '40', '--output', 'cat']
    for (const machine of machines) {
      for (const words of [['mycelium', 'status'], journal]) {
        note(`${machine.name} $ ${words.join(' ')}\n${await machine.run(...words).catch(String)}`)
      }
    }
    process.exit(1)
  } finally {
    clearTimeout(timer)
  }
}

/** Runs a step through which the client's connection must stay open. */
async function survives(event: string, cause: () => Promise<unknown>): Promise<void> {
  await step(`the connection survives ${event}`, async () => {
    await client.confirm()
    await cause()
    note(`the client's longest wait: ${await client.confirm()} ms`)
  })
}

function note(text: string): void {
  console.log(text.trimEnd().replaceAll(/^/gm, '    # '))
}

/** Serves the image, makes the machines trust the registry, and returns its name and port. */
async function startRegistry(): Promise<string> {
  const { directory } = currentSite()
  await using local = await startLocalRegistry({ prefix: [], address: '127.0.0.1', directory })
  await pushArchive(archivePath, new URL(`http://${local.host}/v2/nginx/`))
  const init = { ...SERVER, prefix: lan.atServer, directory, hasTls: true }
  const { host, certificatePath } = await startLocalRegistry(init)
  for (const { files } of machines) {
    writeBelow(files, `etc/docker/certs.d/${host}/ca.crt`, readFileSync(certificatePath))
  }
  return host
}

/** Types the next command of the page as the owner, and presses Enter at each question. */
async function typeNext(code = ''): Promise<string> {
  const { host = '', words = '' } = commands.shift() ?? {}
  const machine = machines.find(({ name }) => name === host)
  assert(machine)
  const directory = join('/home', OWNER, PROJECT)
  const write = 'mkdir -p "$0" && printf %s "$1" >"$0/compose.yaml"'
  await machine.run(...AS_OWNER, 'sh', '-c', write, directory, composeFile)
  const line = `sudo mycelium ${words.replace(JOIN_CODE, code)}`
  const prefix = [...machine.prefix, ...AS_OWNER, 'env', '--chdir', directory]
  const terminal = new Terminal(line, { prefix })
  const answering = async (): Promise<never> => {
    for (let count = 1; ; count++) {
      await terminal.until(new RegExp(`(?:\\[(?:Y/n\\]|y/N\\]|garden\\]:) .*){${count}}`, 's'))
      terminal.type('\n')
    }
  }
  answering().catch(() => {}) // the command has ended without a further question
  const exitCode = await terminal.exited
  note(`${host} $ ${line}\n${terminal.shown}`)
  assert.equal(exitCode, 0)
  return terminal.shown
}

async function onBoth(work: (machine: Machine) => Promise<unknown>): Promise<void> {
  await Promise.all(machines.map(work))
}

async function install(machine: Machine, ...args: readonly string[]): Promise<void> {
  await machine.run('env', 'DEBIAN_FRONTEND=noninteractive', 'apt', 'install', '--yes', ...args)
}

async function ask<Name extends 'status' | 'vm.show'>(
  machine: Machine,
  ...words: readonly string[]
): Promise<CommandResult<Name>> {
  return JSON.parse(await machine.run('mycelium', ...words, '-o', 'json')) as CommandResult<Name>
}

async function untilStatus(machine: Machine, pattern: RegExp): Promise<void> {
  const shows = async (): Promise<void> =>
    assert.match(await machine.run('mycelium', 'status'), pattern)
  await eventually(`the status of ${machine.name}`, shows, GUEST_MS_MAX)
}

async function untilServed(address: URL): Promise<void> {
  const read = async (): Promise<void> =>
    assert.match(await (await fetch(address)).text(), /Welcome to nginx/)
  await eventually(`the page at ${address}`, read, GUEST_MS_MAX)
}

/** Waits until both machines say that the project may lose either, and returns the active one. */
async function untilProtected(): Promise<Machine> {
  const findActive = async (): Promise<Machine> => {
    let active: Machine | undefined
    for (const machine of machines) {
      const { vm, here } = await ask<'vm.show'>(machine, 'vm', 'show', PROJECT)
      assert(vm.isProtected, vm.message)
      assert.match(await machine.run('mycelium', 'status'), /Any one machine may fail\./)
      if (here?.role === 'active') active = machine
    }
    assert(active, 'no machine runs the project')
    return active
  }
  return await eventually('the protection of the project', findActive, GUEST_MS_MAX)
}

/** Asserts that the same QEMU runs the project before and after some work. */
async function keepsGuest(work: (active: Machine) => Promise<unknown>): Promise<void> {
  const findQemu = async (): Promise<readonly [Machine, number]> => {
    const active = await untilProtected()
    const { here } = await ask<'vm.show'>(active, 'vm', 'show', PROJECT)
    assert(here?.qemuPid)
    return [active, here.qemuPid]
  }
  const [active, pid] = await findQemu()
  await work(active)
  const [later, laterPid] = await findQemu()
  assert.deepEqual([later.name, laterPid], [active.name, pid])
}
