import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { whyNotContained } from '../../src/drill/contained.ts'

const why = whyNotContained()

it.skipIf(why !== '')(
  `names a program that a default Debian installation lacks${why && ` (skipped: ${why})`}`,
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'contained-'))
    onTestFinished(() => {
      vi.unstubAllEnvs()
      rmSync(folder, { recursive: true })
    })
    for (const name of ['sh', 'unshare']) {
      const path = execFileSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim()
      symlinkSync(path, join(folder, name))
    }
    vi.stubEnv('PATH', folder)
    expect(whyNotContained()).toBe('ip is missing: sudo apt-get install iproute2')
  },
)
