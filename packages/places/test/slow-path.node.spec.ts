import { NO_SLOW_PATH, runOnSlowPath } from '@mycelium/test-support/slow-path'
import { expect, it } from 'vitest'

it.skipIf(NO_SLOW_PATH)(
  `a call outlasts four lost SYNs, and changes no default${NO_SLOW_PATH}`,
  () => {
    const output = runOnSlowPath(
      `
    const { getDefaultAutoSelectFamilyAttemptTimeout: limit } = await import('node:net')
    const before = limit()
    const { openPlace } = await import('${new URL('../src/index.ts', import.meta.url).href}')
    const place = openPlace('dav://' + host + '/witness')
    console.log(await place.read('file'), limit() === before)
    await place[Symbol.asyncDispose]()`,
      4,
    )
    expect(output).toBe('undefined true')
  },
  300_000,
)
