/** Tests the exit codes and messages for invalid command lines. */
import { EXIT_CONFLICT, EXIT_FAILED, EXIT_NOT_READY, EXIT_USAGE } from '@mycelium/component'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { Nodes, OFFLINE, table, usage } from './cli-errors-kit.ts'
import { must, mycelium } from './commands-kit.ts'

const nodes = new Nodes()
const at = (name: string): string[] => nodes.at(name)

beforeAll(async () => {
  await nodes.begin()
})

afterAll(async () => {
  await nodes[Symbol.asyncDispose]()
})

describe('the command line', () => {
  nodes.run(
    usage(
      ['nothing', () => [], 'a command is missing; mycelium --help lists them'],
      ['a group alone', () => ['token'], 'a command is missing; mycelium --help lists them'],
      ['an unknown command', () => ['frog'], /^unknown command 'frog'/],
      ['an unknown command of a group', () => ['token', 'frog'], "unknown command 'frog'"],
      ['an unknown option', () => ['up', '--frog'], "up has no option '--frog'"],
      ['an argument too many', () => ['nodes', 'x'], /^too many arguments for 'nodes'/],
      ['no name', () => ['init', ...at('new')], "required option '--name <name>' not specified"],
      ['no node', () => ['revoke', ...at('up')], "missing required argument 'node'"],
      ['no shell', () => ['completion'], "missing required argument 'shell'"],
      ['an unknown shell', () => ['completion', 'frog'], /'frog' is invalid.* bash, zsh, fish/],
      ['install alone', () => ['install'], 'install needs --systemd: only systemd is supported'],
      ['a bad --ttl', () => ['token', 'create', '--ttl', '5x'], /'5x' is invalid.* as 30s, 5m/],
      ['too long a --ttl', () => ['token', 'create', '--ttl', '31d'], /at most 30 days/],
      ['a bad --timeout', () => ['status', '--timeout', 'x'], /whole number from 1 to 86400/],
      ['no last entry', () => ['audit', 'show', '--last', '0'], /whole number from 1 to 10000/],
      ['an unknown level', () => ['log', '--level', 'loud'], /choices are trace, debug, info/],
      ['an unknown key', () => ['identity', 'rotate', '--what', 'x'], /choices are certificate, /],
      ['an unknown type', () => ['init', '--name', 'x', '--type', 'frog'], /full, light, client/],
      [
        'ports that are none',
        () => ['vm', 'create', 'x', '--image', 'redis', '--ports', '80,frog', ...at('down')],
        '--ports must be as 6379,8080:80, got frog',
      ],
      [
        'a port twice',
        () => ['vm', 'create', 'x', '--image', 'redis', '--ports', '80:1,80:2', ...at('down')],
        '--ports 80:1,80:2: a port is listed twice, but can be forwarded to only one guest port',
      ],
      [
        'a port beyond the last',
        () => ['vm', 'create', 'x', '--image', 'redis', '--ports', '70000', ...at('down')],
        '--ports 70000: ports are from 1 to 65535',
      ],
      [
        'a socket path that is too long',
        () => ['status', ...at('x'.repeat(120))],
        /^the socket .* has a path of \d+ bytes, at most 107 .*: choose a shorter --data-dir$/,
      ],
      [
        'a token with an address that is none',
        () => ['token', 'create', ...at('down'), '--address', 'frog'],
        '--address: frog is not a multiaddr such as /ip4/192.0.2.1/tcp/7752',
      ],
    ),
  )
})

describe('init', () => {
  nodes.run([
    ...usage(
      ['an empty name', () => ['init', '--name', '', ...at('new')], /must have 1 to 64 characters/],
      [
        'a name that is too long',
        () => ['init', '--name', 'x'.repeat(65), ...at('new')],
        'name: must have 1 to 64 characters',
      ],
      [
        'a threshold that nobody could reach',
        () => ['init', '--name', 'x', '--authority-threshold', '2', ...at('new')],
        /^--authority-threshold 2 needs that many founders, but init has one/,
      ],
    ),
    ...table(EXIT_CONFLICT, 'ERR_IDENTITY_MEMBER_ALREADY', [
      [
        'twice',
        () => ['init', '--name', 'x', ...at('down')],
        /^this node is a member of Qm\w+ already: leave it first$/,
      ],
    ]),
    ...table(EXIT_CONFLICT, 'ERR_NODE_ALREADY_RUNNING', [
      [
        'while the node runs',
        () => ['init', '--name', 'x', ...at('up')],
        /^a node is already running on .*mycelium\.sock$/,
      ],
    ]),
  ])
})

describe('deploy', () => {
  const deploy = (text: string, ...options: string[]): string[] => {
    return ['deploy', '-f', nodes.put('vm.yaml', text), ...options, ...at('down')]
  }
  const manifest = (memorySize: string): string =>
    JSON.stringify({
      apiVersion: 'mycelium.network/v1',
      kind: 'EndophyteVM',
      metadata: { name: 'db' },
      spec: { vmSpec: { memorySize, osConfig: { type: 'redis' } } },
    })
  nodes.run([
    ...usage(
      ['no file', () => ['deploy'], /has no compose\.yaml or docker-compose\.yml\. To do: /],
      [
        'a file that is not there',
        () => ['deploy', '-f', nodes.path('nowhere'), '--plan'],
        /^the manifest cannot be read from .*nowhere: ENOENT/,
      ],
      [
        'several documents',
        () => deploy('a: 1\n---\nb: 2\n'),
        /^\S+vm\.yaml: has several documents, and only one is read$/,
      ],
      [
        'a value that makes no sense',
        () => deploy(manifest('8GB'), '--plan'),
        /^\S+vm\.yaml: spec\.vmSpec\.memorySize: must be 64Mi to 1Ti, as 8Gi, got 8GB$/,
      ],
      [
        'a name that no image has',
        () => deploy(manifest('8Gi'), '--image', 'Frog'),
        /^"Frog" must be 1 to 64 of a-z, 0-9 and -/,
      ],
    ),
    ...table(EXIT_NOT_READY, 'ERR_NODE_NOT_RUNNING', [
      ['where no node runs', () => deploy(manifest('8Gi')), /^no node runs here: /],
    ]),
  ])
})

describe('join', () => {
  const join = (name: string, text: string): string[] => [
    'join',
    ...at(name),
    ...nodes.tokenFrom(text),
  ]
  nodes.run([
    ...usage(
      [
        'with the token as an argument',
        async () => ['join', ...at('new'), await nodes.token('up')],
        /^a token must not be an argument, because other users .* use --token-file FILE/,
      ],
      [
        'with the token in place of the file',
        async () => ['join', ...at('new'), '--token-file', await nodes.token('up')],
        /^the token cannot be read: .* open '\[token\]'$/,
      ],
      [
        'with the token as an unknown option',
        async () => ['join', ...at('new'), `--token=${await nodes.token('up')}`],
        "join has no option '--token=[token]'",
      ],
      [
        'a token where a command belongs',
        async () => [await nodes.token('up')],
        "unknown command '[token]'",
      ],
      ['the token of a bridge', () => ['mycbridge1_AbC-1'], "unknown command '[token]'"],
      ['the token of an edge', () => ['mycedge1_AbC-1'], "unknown command '[token]'"],
      ['without a token', () => ['join', ...at('new')], /^the token is missing: give --token-file/],
      [
        'a file that is not there',
        () => ['join', ...at('new'), '--token-file', nodes.path('nowhere')],
        /^the token cannot be read: ENOENT.*nowhere'$/,
      ],
      ['a folder', () => ['join', ...at('new'), '--token-file', '/'], /cannot be read: EISDIR/],
      ['an empty file', () => join('new', ' \n'), 'the token is empty'],
      ['a long file', () => join('new', 'x'.repeat(9_000)), 'the token is longer than 8192 bytes'],
    ),
    ...table(EXIT_USAGE, 'ERR_IDENTITY_TOKEN', [
      [
        'something else',
        () => join('new', 'frog'),
        'the token does not begin with myc1_: it is not a token, or is truncated',
      ],
      [
        'a part of a token',
        async () => join('new', (await nodes.token('up')).slice(0, -6)),
        'the token is truncated or damaged: copy all of it',
      ],
    ]),
    ...table(EXIT_FAILED, 'ERR_IDENTITY_TOKEN_EXPIRED', [
      [
        'an expired token',
        async () => {
          const text = await nodes.token('up', '--ttl', '1s')
          // The issuer decides when the token has expired.
          await vi.waitUntil(
            async () => (await must('token', 'list', ...at('up'))).includes('expired'),
            { timeout: 30_000, interval: 100 },
          )
          return join('new', text)
        },
        'the token has expired: ask for a new one',
      ],
    ]),
    ...table(EXIT_FAILED, 'ERR_IDENTITY_JOIN', [
      [
        'a used token',
        async () => {
          const text = await nodes.token('up')
          await must(...join('user', text))
          return join('new', text)
        },
        'could not join: the token was used by another node before',
      ],
      [
        'a revoked token',
        async () => {
          const text = await nodes.token('up')
          const list = await must('token', 'list', ...at('up'), '-o', 'json')
          const { tokens: all } = JSON.parse(list) as { tokens: { tokenId: string }[] }
          for (const { tokenId } of all) await must('token', 'revoke', tokenId, ...at('up'))
          return join('new', text)
        },
        'could not join: the token was revoked',
      ],
    ]),
    ...table(EXIT_NOT_READY, 'ERR_IDENTITY_JOIN', [
      [
        'nobody answers',
        async () => join('new', await nodes.token('down', ...OFFLINE)),
        /^could not join: none of the addresses .* is reachable \(the last: .*ECONNREFUSED/,
      ],
    ]),
    ...table(EXIT_CONFLICT, 'ERR_IDENTITY_TOKEN_FOREIGN', [
      [
        'as a member of another network',
        async () => join('other', await nodes.token('up')),
        /^the token is for Qm\w+, this node is a member of Qm\w+: leave it first$/,
      ],
    ]),
    ...table(EXIT_CONFLICT, 'ERR_IDENTITY_MEMBER_ALREADY', [
      [
        'with a token of its own',
        async () => join('down', await nodes.token('down', ...OFFLINE)),
        /^this node is a member of Qm\w+ already: leave it first$/,
      ],
    ]),
    ...table(EXIT_CONFLICT, 'ERR_NODE_ALREADY_RUNNING', [
      ['while the node runs', () => join('up', 'x'), /^a node is already running on /],
    ]),
  ])
})

describe('up', () => {
  const up = (...flags: string[]): string[] => ['up', ...at('down'), ...flags]
  const free = ['--listen', '/ip4/127.0.0.1/tcp/0']
  nodes.run([
    ...table(EXIT_NOT_READY, 'ERR_NODE_NOT_READY', [
      [
        'without a network',
        () => ['up', ...at('new')],
        'this node is a member of no network. To do: mycelium up --create to create one, ' +
          'or mycelium join CODE',
      ],
    ]),
    ...table(EXIT_CONFLICT, 'ERR_NODE_ALREADY_RUNNING', [
      ['twice', () => ['up', ...at('up')], /^a node is already running on .*\.sock$/],
    ]),
    ...usage(
      [
        'no address',
        () => up('--listen', 'frog'),
        /^--listen: frog is not a multiaddr such as \/ip4\//,
      ],
      [
        'no port',
        () => up('--listen', '/ip4/127.0.0.1/tcp/99999'),
        /^--listen: .*is not a multiaddr/,
      ],
      [
        'nothing to announce',
        () => up('--announce', 'frog'),
        /^--announce: frog is not a multiaddr/,
      ],
      [
        'a peer without an id',
        () => up('--peer', '/ip4/127.0.0.1/tcp/1'),
        '--peer: /ip4/127.0.0.1/tcp/1 does not end with /p2p/<id of the member>',
      ],
    ),
    ...table(EXIT_CONFLICT, 'ERR_FABRIC_LISTEN', [
      [
        'an address in use',
        () => up('--listen', `/ip4/127.0.0.1/tcp/${nodes.portInUse}`),
        /^cannot listen on \/ip4\/\S+: listen EADDRINUSE: address already in use 127.0.0.1:\d+$/,
      ],
    ]),
    ...table(EXIT_NOT_READY, 'ERR_FABRIC_LISTEN', [
      [
        'an address of another machine',
        () => up('--listen', '/ip4/203.0.113.7/tcp/0'),
        'cannot listen on /ip4/203.0.113.7/tcp/0: ' +
          'listen EADDRNOTAVAIL: address not available 203.0.113.7',
      ],
      [
        'a protocol that is not spoken',
        () => up('--listen', '/ip4/127.0.0.1/udp/0'),
        /^cannot listen on \/ip4\/127.0.0.1\/udp\/0: No transport was configured to listen/,
      ],
    ]),
  ])

  it.each([
    ['MYCELIUM_METRICS_PORT', 'metricsPort'],
    ['MYCELIUM_LINKS_PORT', 'linksPort'],
    ['MYCELIUM_WEB_SOCKET_PORT', 'webSocketPort'],
  ])('%s is in use', async (name, key) => {
    process.env[name] = String(nodes.portInUse)
    try {
      const why = 'listen EADDRINUSE: address already in use'
      const message = `${key}: ${why} 127.0.0.1:${nodes.portInUse}`
      const args = () => up(...free)
      await nodes.check({ args, exitCode: EXIT_CONFLICT, code: 'EADDRINUSE', message })
    } finally {
      delete process.env[name]
    }
    // The failed start leaves no daemon behind.
    expect((await mycelium('status', ...at('down'))).stderr).toMatch(/no node runs here/)
  })
})
