import { missingPrograms } from '@mycelium/interface/system'
import { expect, it } from 'vitest'
import { requirePrograms } from '../../src/machine/programs.ts'

it('names all missing programs, and each of their packages once', () => {
  const packages = { sh: 'dash', 'no-such-one': 'tools', 'no-such-two': 'tools' }
  expect(missingPrograms(packages)).toEqual({
    message: 'no-such-one and no-such-two are not installed on this machine',
    fix: 'sudo apt-get install tools',
  })
  expect(() => requirePrograms(packages)).toThrow('are not installed')
  expect(missingPrograms({ sh: 'dash' })).toBeUndefined()
})
