/**
 * Checks that commands download what they need first, since their networks have no outside access.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { EXIT_NOT_READY } from '@mycelium/component'
import { whyNotContained } from '@mycelium/drills/testing'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { BUNDLE } from './bundle.ts'
import { must } from './commands-kit.ts'

/** The commands that create their own networks or guests, and whether each needs packages. */
const COMMANDS: Readonly<Record<string, boolean>> = {
  demo: true,
  'drill network': false,
  'drill state': false,
  'drill majority': true,
  'drill service': false,
  'drill rebalance': true,
  'drill memory': true,
  'drill failover': true,
  'drill volume': false,
  'drill project': true,
  'drill process': false,
  'drill health': true,
  'drill backup': false,
  'drill upgrade': true,
  'drill soak': true,
  'drill week': true,
}

let folder: string
function tool(name: string, script: string): void {
  writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`)
  chmodSync(join(folder, name), 0o755)
}
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'fetched-first-'))
  tool('apt-cache', 'echo "Depends: linux-image-1-x"')
  tool('apt-get', 'case $* in *--version*) ;; *) echo "E: no way out" >&2; exit 100; esac')
  // `drill week` looks for restic before it downloads, and this subject does not install that.
  tool('restic', 'exit 1')
})
afterAll(() => {
  rmSync(folder, { recursive: true })
})

it("every drill is listed in this file's table of required downloads", async () => {
  const [, words = ''] =
    /^ *'drill'\) words='([^']*)'/m.exec(await must('completion', 'bash')) ?? []
  const drills = words.split(' ').filter((word) => !word.startsWith('-'))
  expect(['demo', ...drills.map((name) => `drill ${name}`)]).toEqual(Object.keys(COMMANDS))
})

const why = whyNotContained()

it.skipIf(why !== '').each(Object.keys(COMMANDS).filter((command) => COMMANDS[command]))(
  `%s without a cache or a server fails before it creates a network${why && ` (skipped: ${why})`}`,
  async (command) => {
    const child = spawn(process.execPath, [BUNDLE, ...command.split(' ')], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: {
        ...process.env,
        PATH: [folder, process.env['PATH']].join(delimiter),
        XDG_CACHE_HOME: join(folder, command),
      },
    })
    const [stdout, stderr, [code]] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'exit') as Promise<[number | null]>,
    ])
    expect(stderr).toMatch(/^mycelium: no guest image: cannot download .*no way out.*\n$/)
    expect(stdout).not.toContain('formed')
    expect(code).toBe(EXIT_NOT_READY)
  },
)
