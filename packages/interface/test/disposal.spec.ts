import { describe, expect, it } from 'vitest'
import { AsyncDisposableStack as StandIn } from '../src/disposal.ts'

const { AsyncDisposableStack: Native } = globalThis as { AsyncDisposableStack?: typeof StandIn }

/**
 * The same tests run on the native class, if there is one, to show that the stand-in matches it.
 */
const stacks = [
  ['the stand-in', StandIn],
  ...(Native === undefined ? [] : [['the global', Native] as const]),
] as const

describe.each(stacks)('AsyncDisposableStack, %s', (_, AsyncDisposableStack) => {
  it('disposes in reverse order, and awaits each resource', async () => {
    const log: string[] = []
    const stack = new AsyncDisposableStack()
    const slowly = async (name: string): Promise<void> => {
      log.push(`${name} begins`)
      await new Promise(setImmediate)
      log.push(`${name} ends`)
    }
    const used = { name: 'use', [Symbol.asyncDispose]: () => slowly('use') }
    expect(stack.use(used)).toBe(used)
    expect(stack.adopt('adopt', slowly)).toBe('adopt')
    expect(stack.defer(() => slowly('defer'))).toBe(undefined)
    const disposed = stack.disposeAsync()
    expect(log).toEqual(['defer begins']) // Disposal starts synchronously.
    expect(await disposed).toBe(undefined)
    const order = ['defer', 'adopt', 'use'].flatMap((name) => [`${name} begins`, `${name} ends`])
    expect(log).toEqual(order)
  })

  it('captures the dispose method when a value is added to the stack', async () => {
    const log: string[] = []
    const both = {
      name: 'both',
      [Symbol.dispose]: () => void log.push('synchronous'),
      async [Symbol.asyncDispose]() {
        log.push(`asynchronous, of ${this.name}`)
      },
    }
    const stack = new AsyncDisposableStack()
    stack.use(both)
    both[Symbol.asyncDispose] = async () => void log.push('later')
    await stack.disposeAsync()
    expect(log).toEqual(['asynchronous, of both'])
  })

  it('does not await the return value of a synchronous method', async () => {
    const stack = new AsyncDisposableStack()
    stack.use({ [Symbol.dispose]: () => new Promise<void>(() => {}) })
    await stack.disposeAsync()
    expect(stack.disposed).toBe(true)
  })

  it('accepts null and undefined', async () => {
    const stack = new AsyncDisposableStack()
    expect([stack.use(null), stack.use(undefined)]).toEqual([null, undefined])
    await stack.disposeAsync()
  })

  it('disposes only once, and refuses further use', async () => {
    let calls = 0
    const stack = new AsyncDisposableStack()
    stack.defer(() => void calls++)
    expect(stack.disposed).toBe(false)
    const first = stack[Symbol.asyncDispose]()
    expect(stack.disposed).toBe(true)
    await Promise.all([first, stack.disposeAsync()])
    expect(calls).toBe(1)
    expect(() => stack.use(null)).toThrow(ReferenceError)
    expect(() => stack.adopt(1, () => {})).toThrow(ReferenceError)
    expect(() => stack.defer(() => {})).toThrow(ReferenceError)
    expect(() => stack.move()).toThrow(ReferenceError)
  })

  it('moves all resources to a new stack', async () => {
    const log: number[] = []
    const stack = new AsyncDisposableStack()
    stack.defer(() => void log.push(1))
    stack.defer(() => void log.push(2))
    const moved = stack.move()
    expect(moved).toBeInstanceOf(AsyncDisposableStack)
    expect([stack.disposed, moved.disposed]).toEqual([true, false])
    await stack.disposeAsync()
    expect(log).toEqual([])
    moved.defer(() => void log.push(3))
    await moved.disposeAsync()
    expect(log).toEqual([3, 2, 1])
  })

  it('continues after a failure, and rejects with it', async () => {
    let isCalled = false
    const stack = new AsyncDisposableStack()
    stack.defer(() => void (isCalled = true))
    stack.defer(() => Promise.reject(undefined))
    await expect(stack.disposeAsync()).rejects.toBe(undefined)
    expect(isCalled).toBe(true)
  })

  it('rejects with all thrown errors, the last one outermost', async () => {
    const stack = new AsyncDisposableStack()
    for (const name of ['third', 'second', 'first']) {
      stack.defer(() => {
        throw new RangeError(name)
      })
    }
    const thrown: unknown = await stack.disposeAsync().catch((error: unknown) => error)
    expect(thrown).toBeInstanceOf(Error)
    expect(thrown).toMatchObject({
      name: 'SuppressedError',
      message: 'An error was suppressed during disposal',
      error: new RangeError('third'),
      suppressed: {
        name: 'SuppressedError',
        error: new RangeError('second'),
        suppressed: new RangeError('first'),
      },
    })
  })

  it.each([{}, 3, { [Symbol.asyncDispose]: 3, [Symbol.dispose]: () => {} }])(
    'immediately refuses %o, which is not disposable',
    async (value) => {
      const stack = new AsyncDisposableStack()
      expect(() => stack.use(value as unknown as Disposable)).toThrow(TypeError)
      expect(() => stack.adopt(value, value as () => void)).toThrow(TypeError)
      expect(() => stack.defer(value as () => void)).toThrow(TypeError)
      await stack.disposeAsync()
    },
  )

  it('has the string tag AsyncDisposableStack', () => {
    expect(String(new AsyncDisposableStack())).toBe('[object AsyncDisposableStack]')
  })
})
