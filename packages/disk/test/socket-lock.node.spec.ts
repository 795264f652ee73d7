import assert from 'node:assert/strict'
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { afterEach, beforeEach, describe, test } from 'vitest'
import { lockFolder } from '../src/folder-lock.ts'
import { makeFolder, noNetwork, noSmallDisk, programOf } from './disk-kit.ts'

const CONTAINER = ['unshare', '--net', '--pid', '--mount-proc', '--kill-child']
const RELEASE = '1b4e6eed'

let parent: ReturnType<typeof makeFolder>
let folder: string
beforeEach(() => {
  parent = makeFolder()
  folder = join(parent.path, 'folder')
  mkdirSync(folder)
})
afterEach(() => parent.remove())

/** A process that reads and prints lines. Disposing of it kills it. */
class Child implements AsyncDisposable {
  readonly #child
  readonly #lines
  readonly #closed

  constructor([command = '', ...args]: readonly string[]) {
    this.#child = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] })
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]()
    this.#closed = once(this.#child, 'close')
  }

  async next(): Promise<unknown> {
    return (await this.#lines.next()).value
  }

  ask(line: string): Promise<unknown> {
    this.#child.stdin.write(`${line}\n`)
    return this.next()
  }

  /** Has `contend.ts` release its lock, and then try this directory. */
  async locks(path: string): Promise<boolean> {
    const line = await this.ask(path)
    assert.match(String(line), /^(?:un)?locked$/)
    return line === 'locked'
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.signal('SIGKILL')
    await this.#closed
  }
}

const container = (): Child => new Child([...CONTAINER, ...programOf('contend.ts')])

/** The kernel may close the output of a killed process before it closes the lock's socket. */
async function locksSoon(child: Child, path: string): Promise<void> {
  while (!(await child.locks(path)));
}

describe.skipIf(noNetwork !== '')(`a lock among containers${noNetwork}`, () => {
  test.for([
    ['a short path', 'short'],
    ['a path too long for a socket', join('é'.repeat(120), 'x'.repeat(250))],
  ])('with %s is refused until its holder is killed', async ([, name = '']) => {
    const path = join(folder, name)
    mkdirSync(path, { recursive: true })
    await using first = container()
    await using second = container()
    assert.equal(await first.locks(path), true)
    assert.equal(await second.locks(path), false)
    await first[Symbol.asyncDispose]()
    await locksSoon(second, path)
    await second.locks('')
    assert.deepEqual(readdirSync(path), [])
  })

  test('is refused where the directory is mounted at another path', async () => {
    const other = join(parent.path, 'other')
    mkdirSync(other)
    const mount = ['sh', '-c', 'mount --bind "$1" "$2" && shift 2 && exec "$@"', '-', folder, other]
    await using first = container()
    await using second = new Child([...CONTAINER, ...mount, ...programOf('contend.ts')])
    assert.equal(await first.locks(folder), true)
    assert.equal(await second.locks(other), false)
  })

  test('goes to exactly one of those that start together, also after a crash', async () => {
    await using stack = new AsyncDisposableStack()
    const children = [1, 2, 3, 4].map(() => stack.use(container()))
    for (let round = 0; round < 60; round++) {
      if (round % 2 === 1) {
        // A connection to a file is refused, like one to the socket of a dead process.
        for (const name of ['lock.held', 'lock.0123456789abcdef']) {
          mkdirSync(join(folder, name))
          writeFileSync(join(folder, name, '0123456789abcdef'), '')
        }
      }
      const results = await Promise.all(children.map((child) => child.locks(folder)))
      assert.equal(results.filter(Boolean).length, 1, `round ${round}`)
      await Promise.all(children.map((child) => child.locks('')))
      assert.deepEqual(readdirSync(folder), [])
    }
  })

  test('stays with a paused holder, also when its backlog is full', async () => {
    await using holder = new Child(['unshare', '--net', ...programOf('contend.ts')])
    assert.equal(await holder.locks(folder), true)
    holder.signal('SIGSTOP')
    // Node's backlog is 511 connections.
    for (let count = 0; count < 520; count++) assert.equal(await lockFolder(folder, 'x'), undefined)
  })
})

const released = spawnSync('git', ['show', `${RELEASE}:packages/disk/src/folder-lock.ts`], {
  cwd: import.meta.dirname,
  encoding: 'utf8',
})
const noRelease = released.status === 0 ? noNetwork : ' (not tried: needs the git history)'

test.skipIf(noRelease !== '').for([['--net'], ['--pid', '--mount-proc', '--kill-child']])(
  `a lock and that of ${RELEASE} exclude each other, after unshare %s${noRelease}`,
  async (namespaces) => {
    const module = join(parent.path, 'released.mts')
    const sibling = new URL('../src/whole-file.ts', import.meta.url).href
    writeFileSync(module, released.stdout.replace('./whole-file.ts', sibling))
    await using old = new Child(['unshare', ...namespaces, ...programOf('contend.ts', module)])
    await using fresh = new Child(programOf('contend.ts'))
    for (const [holder, other] of [
      [old, fresh],
      [fresh, old],
    ] as const) {
      assert.equal(await holder.locks(folder), true)
      assert.equal(await other.locks(folder), false)
      await holder.locks('')
    }
  },
)

test('the workers of a cluster do not share a lock', async () => {
  const main = join(parent.path, 'cluster.mjs')
  const [node = '', flag = '', exec, ...args] = programOf('hold-lock.ts', folder, 'x', 'nested')
  // Without the lock file, only the abstract socket can refuse the second worker.
  writeFileSync(
    main,
    `import cluster from 'node:cluster'
    import { rmSync } from 'node:fs'
    cluster.setupPrimary(${JSON.stringify({ exec, args })})
    cluster.fork()
    process.stdin.on('data', () => cluster.fork(void rmSync('${folder}/lock')))`,
  )
  await using primary = new Child([node, flag, main])
  assert.equal(await primary.next(), 'locked')
  assert.equal(await primary.ask(''), 'refused')
})

test.skipIf(noSmallDisk !== '')(
  `a socket on a frozen disk delays neither the event loop nor another disk${noSmallDisk}`,
  async () => {
    const [image, frozen] = [join(parent.path, 'image'), join(parent.path, 'frozen')]
    writeFileSync(image, '')
    truncateSync(image, 2 ** 22)
    mkdirSync(frozen)
    execFileSync('mkfs.ext4', ['-q', image])
    execFileSync('mount', ['-o', 'loop', image, frozen])
    await using stack = new AsyncDisposableStack()
    stack.defer(() => void execFileSync('umount', ['--lazy', frozen]))
    execFileSync('fsfreeze', ['--freeze', frozen])
    const child = stack.use(new Child(programOf('frozen-socket.ts', frozen, folder)))
    try {
      const late = once(AbortSignal.timeout(50_000), 'abort')
      assert.equal(await Promise.race([child.next(), late]), 'locked the other')
    } finally {
      execFileSync('fsfreeze', ['--unfreeze', frozen])
    }
    assert.equal(await child.next(), 'listening')
  },
)
