import { findProgram } from '@mycelium/interface/system'
import { expect, it, onTestFinished, vi } from 'vitest'
import { checkMachine } from '../src/kernel.ts'

const why = findProgram('nsenter', '/usr/sbin:/sbin') ? ' (not tried: no PATH hides nsenter)' : ''

it.skipIf(why)(`names the missing programs before it runs one${why}`, async () => {
  vi.stubEnv('PATH', '')
  onTestFinished(() => void vi.unstubAllEnvs())
  await expect(checkMachine([0, 0])).rejects.toMatchObject({
    code: 'ERR_CNI_SYSTEM',
    message: expect.stringMatching(/nsenter (is|are) not installed/) as string,
    remedy: expect.stringMatching(/^sudo apt-get install .*util-linux$/) as string,
  })
})
