import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { TypedTarget } from '../src/events.ts'

class Bell extends TypedTarget<{ rung: number }> {
  ring(count: number): void {
    this.emit('rung', count)
  }
}

it('a listener is called until it is removed, or only once', () => {
  const bell = new Bell()
  const heard: number[] = []
  const listener = ({ detail }: { readonly detail: number }): void => void heard.push(detail)
  bell.addEventListener('rung', listener)
  bell.addEventListener('rung', ({ detail }) => heard.push(-detail), { once: true })
  bell.ring(1)
  bell.ring(2)
  bell.removeEventListener('rung', listener)
  bell.ring(3)
  expect(heard).toEqual([1, -1, 2])
  expect(bell).toBeInstanceOf(EventTarget)
})

it('a signal removes all its listeners, also after a garbage collection', async () => {
  const bell = new Bell()
  const heard: string[] = []
  const end = new AbortController()
  for (const name of ['first', 'last']) {
    bell.addEventListener('rung', () => heard.push(name), { signal: end.signal })
  }
  await setImmediate() // Weakly held objects survive the turn in which they were created.
  setFlagsFromString('--expose-gc')
  runInNewContext('gc()')
  end.abort()
  bell.ring(1)
  expect(heard).toEqual([])
})
