/**
 * Runs the README's first command as on a new machine: in a clean clone, with an empty home
 * directory, no cache and no package lists. Installed system packages remain; new-machine.sh tests
 * a bare system. Prints TAP.
 *
 * It copies this checkout's native files to save time. new-machine.sh compiles them again.
 */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { root } from '../../test-support/system.ts'

/** The first command of the README. */
const COMMAND = ['npm', 'run', 'demo'] as const
/** The environment variables that configure network access: proxies, CAs and the registry. */
const WAYS_OUT = /^(?:(?:https?|no|all)_proxy|node_extra_ca_certs|npm_config_registry)$/i
/** The number of output lines that a failure shows. */
const LINES_SHOWN = 60

const git = (...args: string[]): string =>
  execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 2] })

/** Clones the repository, and adds the uncommitted changes. */
function clone(to: string): void {
  git('clone', '--quiet', root, to)
  const changes = git('status', '--porcelain', '-z', '--no-renames', '--untracked-files=all')
  for (const change of changes.split('\0').filter((one) => one !== '')) {
    const file = change.slice('XY '.length)
    if (existsSync(join(root, file))) cpSync(join(root, file), join(to, file))
    else rmSync(join(to, file), { force: true })
  }
  const prebuilds = `packages/!(node)/prebuilds/linux-${process.arch}/*`
  // The copies must be newer than the C sources that the installation is about to download.
  const tomorrow = new Date(Date.now() + 86_400_000)
  for (const file of globSync(prebuilds, { cwd: root })) {
    cpSync(join(root, file), join(to, file))
    utimesSync(join(to, file), tomorrow, tomorrow)
  }
}

/** Returns the environment of a user who has just logged in for the first time. */
function firstLogin(folder: string): NodeJS.ProcessEnv {
  const home = join(folder, 'home')
  const apt = join(folder, 'apt')
  for (const path of [home, join(apt, 'lists/partial'), join(apt, 'cache/archives/partial')]) {
    mkdirSync(path, { recursive: true })
  }
  const lines = [`Dir::State::lists "${apt}/lists";`, `Dir::Cache "${apt}/cache";`, '']
  writeFileSync(join(folder, 'apt.conf'), lines.join('\n'))
  // The registry's address comes from this machine's npm configuration.
  const npmrc = process.env['npm_config_userconfig'] ?? join(homedir(), '.npmrc')
  if (existsSync(npmrc)) symlinkSync(npmrc, join(home, '.npmrc'))
  const path = (process.env['PATH'] ?? '').split(delimiter)
  return {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => WAYS_OUT.test(name))),
    // The directories that npm and the checkout have added are removed.
    PATH: path.filter((one) => !one.includes('node_modules')).join(delimiter),
    HOME: home,
    APT_CONFIG: join(folder, 'apt.conf'),
  }
}

test(`${COMMAND.join(' ')} on a new machine`, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'first-command-'))
  t.after(() => {
    rmSync(folder, { recursive: true, force: true })
  })
  const env = firstLogin(folder)
  const startedAt = performance.now()
  const checkout = join(folder, 'mycelium')
  clone(checkout)
  const [program, ...args] = COMMAND
  const child = spawn(program, args, { cwd: checkout, env, stdio: ['ignore', 'pipe', 'pipe'] })
  let setUpMs = 0
  child.stdout.on('data', (part: Buffer) => {
    if (setUpMs === 0 && part.includes('downloading')) setUpMs = performance.now() - startedAt
  })
  const [stdout, stderr, [code]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit') as Promise<[number | null]>,
  ])
  const seconds = (ms: number): string => `${Math.round(ms / 1e3)} s`
  const [all, setUp] = [performance.now() - startedAt, setUpMs].map(seconds)
  t.diagnostic(`say: from the clone to the verdict ${all}, of which ${setUp} to install and build`)
  const impossible = /^that connections survive cannot be shown here: .*$/m.exec(stdout)?.[0]
  if (code === 3 && impossible !== undefined) {
    t.skip(impossible)
    return
  }
  const shown = `${stderr}\n${stdout}`.trim().split('\n').slice(-LINES_SHOWN).join('\n')
  assert.equal(code, 0, shown)
  assert.match(stdout, /^ok: nothing was lost, and the connection never ended$/m, shown)
})
