/** A third-party component that starts by itself, and fails as a file in its directory says. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Component } from '@mycelium/component'

export const component: Component = {
  name: 'moody',
  starts: 'always',
  load:
    async () =>
    ({ folder }) => {
      const is = (mood: string): boolean => existsSync(join(folder, mood))
      let timer: NodeJS.Timeout | undefined
      return {
        handlers: {},
        start: () => {
          if (is('refusing')) throw new Error('not here')
          if (is('crashing')) setTimeout(() => process.kill(process.pid, 'SIGKILL'), 100)
          timer = setInterval(() => is('throwing') && void Promise.reject(new Error('oops')), 50)
        },
        [Symbol.asyncDispose]: async () => clearInterval(timer),
        checks: () => [{ name: 'moody', ok: !is('sick'), message: 'it is sick' }],
      }
    },
}
