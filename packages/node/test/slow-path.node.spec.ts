import { NO_SLOW_PATH, runOnSlowPath } from '@mycelium/test-support/slow-path'
import { expect, it } from 'vitest'

it.skipIf(NO_SLOW_PATH)(
  `any connection of the program outlasts a lost SYN${NO_SLOW_PATH}`,
  () => {
    const output = runOnSlowPath(`
    process.argv = [process.execPath, 'mycelium', '--version']
    await import('${new URL('../src/bin.ts', import.meta.url).href}')
    console.log((await fetch('http://' + host)).status)`)
    expect(output).toMatch(/\n404$/)
  },
  300_000,
)

it.skipIf(NO_SLOW_PATH)(
  `a pull outlasts four lost SYNs without the program's default${NO_SLOW_PATH}`,
  () => {
    const output = runOnSlowPath(
      `
    const images = await import('${new URL('../../images/src/index.ts', import.meta.url).href}')
    await images
      .downloadFile(new URL('http://' + host + '/disk'), { path: '/run/disk' })
      .catch(({ message }) => console.log(message))`,
      4,
    )
    expect(output).toContain('status 404')
  },
  300_000,
)

it.skipIf(NO_SLOW_PATH)(
  `an alert outlasts four lost SYNs${NO_SLOW_PATH}`,
  () => {
    const path = '../../events/src/component/alerts/deliver.ts'
    const output = runOnSlowPath(
      `
    const { sendHeartbeat } = await import('${new URL(path, import.meta.url).href}')
    await sendHeartbeat({ kind: 'heartbeat', url: 'http://' + host }, new AbortController().signal)
      .catch(({ message }) => console.log(message))`,
      4,
    )
    expect(output).toContain('it responded with 404')
  },
  300_000,
)
