/** Tests TAP interfaces and virtual IPs against the kernel, in network namespaces. */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { NO_DNSMASQ } from '@mycelium/test-support/dnsmasq'
import { describe, expect, it } from 'vitest'
import { hasPasst, openTap } from '../src/index.ts'

const NAMESPACE = ['unshare', '--user', '--map-root-user', '--net', '--mount']
const NODE = [process.execPath, '--conditions=@mycelium/source', '--input-type=module', '--eval']
const cwd = fileURLToPath(new URL('..', import.meta.url))

interface Ran {
  readonly stdout: string
  readonly stderr: string
  readonly status: number | null
  /** Set if the program could not be started. */
  readonly error?: Error | undefined
}

function run(...line: readonly string[]): Ran {
  const [command = '', ...args] = line
  return spawnSync(command, args, { cwd, encoding: 'utf8', timeout: 60_000 })
}

/** Runs a test program in its own network namespace. */
function runProgram(name: string): Ran {
  const program = `test/programs/${name}.ts`
  return run(...NAMESPACE, process.execPath, '--conditions=@mycelium/source', program)
}

/** Returns a program that runs `call` and prints its error. */
const failing = (call: string): string => `
  const { openTap } = await import('./src/index.ts')
  try {
    ${call}
  } catch ({ code, message, fix }) {
    console.log(JSON.stringify({ code, message, fix }))
  }
`

const { status, stderr, error } = run(
  ...NAMESPACE,
  ...NODE,
  `
  (await import('./src/index.ts')).openTap().close()
`,
)
const said =
  /^(?:\w*Error\b.*?: |unshare: )(.*)$/m.exec(stderr)?.[1] ?? error?.message ?? 'no reason'
const why = status === 0 ? '' : ` (not tried: ${said})`

describe.skipIf(why !== '')(`a TAP interface${why}`, () => {
  it.skipIf(NO_DNSMASQ)(
    `resolves short names, and large answers by TCP${NO_DNSMASQ}`,
    () => {
      const ran = runProgram('names')
      expect(ran.stderr).toBe('')
      expect(JSON.parse(ran.stdout)).toEqual({
        found: ['192.0.2.7', '192.0.2.7', '192.0.2.8', ''],
        withoutIpv6: 'ENODATA',
        areWhole: [true, true],
      })
    },
    90_000,
  )

  it('carries frames both ways, with the requested address and MTU', () => {
    const ran = runProgram('tap')
    expect(ran.stderr).toBe('')
    expect(JSON.parse(ran.stdout)).toEqual({
      name: 'test0',
      netmask: '255.255.255.0',
      wanted: '10.9.8.2',
      answer: 'and back',
      isGone: true,
    })
  })

  it('whose name is taken is refused, with advice', () => {
    const twice = failing(`openTap({ name: 'same' }); openTap({ name: 'same' })`)
    const ran = run(...NAMESPACE, ...NODE, `${twice}; process.exit()`)
    expect(JSON.parse(ran.stdout)).toEqual({
      code: 'ERR_GATEWAY_TAP',
      message: expect.stringMatching(
        /^TAP interface same is unavailable: TUNSETIFF: EBUSY\. To do: /,
      ) as string,
      fix: 'choose another name, or stop the program that uses this interface',
    })
  })

  it('reports when it is deleted externally', ({ skip }) => {
    skip(run('ip', '-V').status !== 0, 'needs ip(8)')
    const ran = run(
      ...NAMESPACE,
      ...NODE,
      `
      const { openTap } = await import('./src/index.ts')
      const tap = openTap({ name: 'gone' })
      tap.receive(() => {}, ({ message }) => {
        console.log(message)
        tap.close()
      })
      process.getBuiltinModule('child_process').execFileSync('ip', ['link', 'delete', 'gone'])
    `,
    )
    expect(ran).toMatchObject({
      stdout: 'TAP interface gone is unavailable: it was deleted. To do: restart the gateway\n',
      status: 0,
    })
  })

  it('is removed when its worker ends, and does not block process exit', () => {
    const ran = runProgram('tap-left-open')
    expect(ran).toMatchObject({ stderr: '', status: 7 })
    expect(JSON.parse(ran.stdout)).toEqual([['main', 'worker'], ['main']])
  })
})

describe.skipIf(why !== '')(`a virtual IP${why}`, () => {
  it('forwards a free address to published ports while its lease lasts', ({ skip }) => {
    skip(run('ip', '-V').status !== 0, 'needs ip(8)')
    const ran = runProgram('virtual-ip')
    expect(ran.status, ran.stdout + ran.stderr).toBe(0)
  })

  it('continues a download that only its holder gets, when it moves', ({ skip }) => {
    skip(run('ip', '-V').status !== 0, 'needs ip(8)')
    const ran = runProgram('two-gateways')
    expect(ran.status, ran.stdout + ran.stderr).toBe(0)
  })

  it('gives long responses to another guest, through passt', ({ skip }) => {
    skip(run('ip', '-V').status !== 0 || !hasPasst(), 'needs ip(8) and passt')
    const ran = runProgram('between-guests')
    expect(ran.status, ran.stdout + ran.stderr).toBe(0)
  })
})

it('is refused without the required privileges, with advice', ({ skip }) => {
  skip(process.getuid?.() !== 0, 'only root can become somebody else')
  const ran = run('setpriv', '--reuid=65534', '--clear-groups', ...NODE, failing('openTap()'))
  skip(ran.stdout === '', `nobody cannot run this: ${ran.stderr}`)
  const { code, message } = JSON.parse(ran.stdout) as { code: string; message: string }
  expect(code).toBe('ERR_GATEWAY_TAP')
  expect(message).toMatch(
    /^TAP interface mycelium%d is unavailable: (?:open: EACCES|TUNSETIFF: EPERM)\. To do: run/,
  )
})

it.each([
  [{ address: '10.0.0.1' }, 'address must be like 10.77.0.1/24, got 10.0.0.1'],
  [{ address: '10.0.0.1/33' }, 'prefixLength must be 0 to 32'],
  [{ mtu: 67 }, 'mtu must be 68 to 9000'],
  [{ mtu: 9_001 }, 'mtu must be 68 to 9000'],
  [{ mtu: 1_500.5 }, 'mtu must be 68 to 9000'],
])('refuses %j', (init, message) => {
  expect(() => openTap(init)).toThrow(RangeError)
  expect(() => openTap(init)).toThrow(message)
})
