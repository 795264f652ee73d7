import { expect, it, onTestFinished, vi } from 'vitest'
import { prepareWeek } from '../../src/drill/week/project.ts'

it('names a missing restic before it prepares anything', async () => {
  vi.stubEnv('PATH', '')
  onTestFinished(() => void vi.unstubAllEnvs())
  const prepared = prepareWeek({ signal: AbortSignal.abort(), onProgress: () => {} })
  await expect(prepared).rejects.toThrow(/restic (is|are) not installed/)
})
