/** Tests a running program whose installed files are replaced by an update. */
import { spawnSync, type SpawnSyncReturns } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { BUNDLE, NO_CACHE } from '../../packages/node/test/bundle.ts'

const UPDATED = new URL('programs/updated.ts', import.meta.url).href
let folder: string

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'mycelium-update-'))
  for (const name of ['package.json', 'dist/bin.js', 'dist/cli.js', 'prebuilds']) {
    cpSync(join(BUNDLE, '../..', name), join(folder, name), { recursive: true })
  }
})
afterEach(() => rmSync(folder, { recursive: true }))

/** Runs `doctor` during an update. That command loads many parts and an addon lazily. */
function doctor(update: 'removes' | 'overwrites'): SpawnSyncReturns<string> {
  const args = ['--import', UPDATED, join(folder, 'dist/bin.js'), 'doctor', '--data-dir', folder]
  const env = { ...NO_CACHE, PATH: '', UPDATE: update }
  return spawnSync(process.execPath, args, { encoding: 'utf8', env })
}

describe('a program that runs during an update', () => {
  it('still loads its modules and addons after their files are removed', () => {
    expect(doctor('removes').stdout).toMatch(/dirty pages .*found by/)
    expect(existsSync(join(folder, 'prebuilds'))).toBe(false)
  })

  it('refuses to run code from a file that was overwritten', () => {
    const { status, stderr } = doctor('overwrites')
    expect(stderr).toContain('cli.js was written over while this program ran')
    expect(status).toBe(1)
  })
})
