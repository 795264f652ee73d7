import { directoryLayers } from './scripts/checks/directory-layers.mjs'

/** Layers, lowest first. A package may import only from layers strictly below its own. */
const layers = [
  // Libraries that know nothing of a node.
  ['interface'],
  ['disk', 'grpc', 'simulator'],
  ['identity', 'raft', 'lease', 'images', 'places', 'volume'],
  ['fabric'],
  // The contract between a node and its components.
  ['component'],
  // Libraries, most of which have a component in src/component/.
  ['rhizomorph', 'consensus'],
  ['ram', 'spores', 'tasks', 'endpoints', 'gateway', 'nbd'],
  ['processes', 'storage'],
  ['etcd', 'cni', 'csi', 'ceph'],
  ['endophyte'],
  // Parts of the node.
  ['access', 'lan', 'management', 'setup', 'traces'],
  ['events', 'membership', 'ssh', 'vms'],
  ['names'],
  // Libraries whose components need those parts.
  ['compose', 'kubernetes'],
  ['backup'],
  ['bridge'],
  // Parts of the node that nothing but the program imports.
  ['drills', 'https', 'page', 'vpn'],
  // The program.
  ['node'],
]
/** Matches the directory that contains a package. */
const TOP = '^(?:packages|components)'
const folders = (names) => `${TOP}/(?:${names.join('|')})/`
const rule = (name, comment, from, to) => ({ name, severity: 'error', comment, from, to })

const notUpward = layers
  .slice(0, -1)
  .map((names, index) =>
    rule(
      `layer-${index}-not-upward`,
      `${names} may not import a higher layer.`,
      { path: folders(names) },
      { path: folders(layers.slice(index + 1).flat()) },
    ),
  )
const notSideways = layers.map((names, index) =>
  rule(
    `layer-${index}-not-sideways`,
    'Packages of one layer do not import each other.',
    { path: `${TOP}/(${names.join('|')})/(?!test/)` },
    { path: folders(names), pathNot: `${TOP}/$1/` },
  ),
)

const isDirectory = (name) => name.endsWith('/')
const withinPackages = Object.entries(directoryLayers).flatMap(([directory, order]) => {
  const paths = (names) =>
    `^${directory}/(?:${names.map((one) => (isDirectory(one) ? one : `${one}[.]ts$`)).join('|')})`
  const notUpwardFrom = (name, index) => {
    const beside = order[index].filter((one) => one !== name && [one, name].some(isDirectory))
    const forbidden = [...beside, ...order.slice(index + 1).flat()]
    const comment = `${directory}/${name} may import only from lower layers.`
    return forbidden.length === 0
      ? []
      : rule('directory-not-upward', comment, { path: paths([name]) }, { path: paths(forbidden) })
  }
  return [
    ...order.flatMap((names, index) => names.flatMap((name) => notUpwardFrom(name, index))),
    rule(
      'no-directory-without-layer',
      'Add it to scripts/checks/directory-layers.mjs.',
      { path: `^${directory}/`, pathNot: paths(order.flat()) },
      {},
    ),
  ]
})

/** What the node needs before or without its components, and the files that may import each. */
const beforeComponents = {
  // The identity and the audit log.
  '^components/membership/': [
    'cli/(?:offline|commands/status-action)',
    'config/addresses',
    'daemon/(?:daemon|handlers|node-fabric|view|watch-revocation)',
  ],
  // The steps of `up`.
  '^components/setup/': ['cli/(?:standalone|commands/(?:dev-network|up|up-action))'],
  // The choice of the program, before it is loaded.
  '^components/management/src/releases[.]ts$': [
    'launch',
    'cli/(?:hand-over|launcher)',
    'daemon/(?:releases|trial/parent|trial/release)',
  ],
  // The faults of the machine, which must show even if no component starts.
  '^components/management/src/health[.]ts$': ['daemon/(?:daemon|view)'],
  // The clock that includes suspended time, waitpid(2) and malloc_trim(3).
  '^packages/ram/': ['daemon/(?:clock|trial/after-try)', 'trim-malloc'],
}

/** The files that may have cyclic type imports, each with its reason. */
const circlesOfTypes = [
  // This is one state machine, split by role for readability. Each role's functions work on the
  // whole object, and an interface for them would repeat the class.
  '^packages/raft/src/core/(?:raft|leader|follower)[.]ts$',
]

export default {
  forbidden: [
    ...notUpward,
    ...notSideways,
    ...withinPackages,
    rule(
      'no-package-without-layer',
      'Add the package to `layers`.',
      { path: `${TOP}/`, pathNot: folders(layers.flat()) },
      {},
    ),
    rule(
      'core-is-pure',
      'src/core/ may import only core, constants, errors, the wire format and the interface package.',
      { path: `${TOP}/([^/]+)/src/core/` },
      {
        pathNot: [
          `${TOP}/$1/src/(?:core/|(?:constants|errors|wire)[.]ts$)`,
          '^packages/interface/src/(?:index|arguments|bytes|errors|ipv4|tar)[.]ts$',
          `${TOP}/[^/]+/src/core[.]ts$`, // another package's cores
        ],
      },
    ),
    rule(
      'wire-is-pure',
      'A wire format serves cores: no I/O.',
      { path: `${TOP}/([^/]+)/src/(?:wire|constants|errors)[.]ts$` },
      { dependencyTypes: ['core'] },
    ),
    rule(
      'simulator-only-in-tests',
      'The simulator is for tests and simulations; drills use its checker of histories, and its seeds.',
      {
        path: `${TOP}/(?!simulator/)[^/]+/(?:src|bench|examples)/`,
        pathNot:
          '^components/drills/src/drill/(?:linearizable|volume|health/disk-scenario|maintenance/drill|week/(?:drill|sickness))[.]ts$',
      },
      { path: '^packages/simulator/' },
    ),
    rule(
      'no-deep-import',
      'Import another package by its name, never its files.',
      { path: `${TOP}/([^/]+)/` },
      {
        path: `${TOP}/[^/]+/(?:src|dist|test)/`,
        pathNot: [
          `${TOP}/$1/`,
          `${TOP}/[^/]+/src/(?:index|cli|core|disposal|events|testing)[.]ts$`,
          '^packages/interface/src/(?:arguments|bytes|cpu-group|embed|errors|ipv4|mirror|net|serial|streams|system|tar)[.]ts$',
          '^packages/identity/src/x509[.]ts$',
          '^packages/storage/src/engine[.]ts$',
          '^components/setup/src/firewall[.]ts$',
          '^components/management/src/(?:health|releases)[.]ts$',
          '^packages/component/src/(?:conversation|diagnostics|host|peers|records|signed|ssh-key|yaml)[.]ts$',
          `${TOP}/[^/]+/src/component/index[.]ts$`,
        ],
      },
    ),
    rule(
      'library-without-node',
      'A library works without its optional peers: only src/component/ knows of a node.',
      {
        path: '^packages/(?!(?:component|node)/)[^/]+/src/(?!component/)',
      },
      { path: ['^packages/component/', `${TOP}/[^/]+/src/component/`] },
    ),
    rule(
      'node-names-no-subsystem',
      'The node knows subsystems by the list in components.ts alone.',
      { path: '^packages/node/src/(?!components[.]ts$)' },
      {
        path: `${TOP}/`,
        pathNot: [
          folders(['node', 'component', 'interface', 'disk', 'identity', 'fabric']),
          ...Object.keys(beforeComponents),
        ],
      },
    ),
    ...Object.entries(beforeComponents).map(([path, files]) =>
      rule(
        'node-names-no-subsystem',
        'Only the files in `beforeComponents` may import this.',
        { path: `^packages/node/src/(?!(?:components|${files.join('|')})[.]ts$)` },
        { path },
      ),
    ),
    rule(
      'access-reads-no-records-of-others',
      'Components declare their records that name a namespace, by `loadNamespaced`.',
      { path: folders(['access']) },
      { path: folders(['vms', 'compose']) },
    ),
    rule(
      'page-and-ssh-without-vms',
      "They take the network's address from @mycelium/lan.",
      { path: folders(['page', 'ssh']), pathNot: '^components/page/web/' },
      { path: folders(['vms']) },
    ),
    rule(
      'browser-takes-only-types-of-vms',
      'The code for the browser knows VMs by the types of their commands.',
      { path: '^components/page/web/' },
      { path: folders(['vms']), dependencyTypesNot: ['type-only'] },
    ),
    rule(
      'daemon-apart-from-host-process',
      'The daemon knows the host process of a VM only by src/host-protocol/.',
      { path: '^components/vms/src/component/(?!cli/host-role[.]ts$)' },
      { path: '^components/vms/src/host-process/' },
    ),
    rule(
      'only-node-hosts',
      'Only the node runs components. Their tests use @mycelium/component/testing.',
      { path: `${TOP}/(?!(?:component|node)/)` },
      { path: '^packages/component/src/host[.]ts$' },
    ),
    rule(
      'no-relative-import-of-a-package',
      'Import another package by its name.',
      { path: `${TOP}/([^/]+)/` },
      { path: `${TOP}/`, pathNot: `${TOP}/$1/`, dependencyTypes: ['local'] },
    ),
    rule(
      'package-not-to-scripts',
      'Code that tests and benchmarks share belongs in test-support/.',
      { path: `${TOP}/` },
      { path: '^(?:e2e|scripts)/' },
    ),
    rule(
      'e2e-and-scripts-apart',
      'Code that both need belongs in test-support/.',
      { path: '^(e2e|scripts|test-support)/' },
      { path: '^(?:e2e|scripts)/', pathNot: '^$1/' },
    ),
    rule(
      'src-not-to-test',
      'Sources do not know their tests.',
      { path: `${TOP}/[^/]+/src/` },
      { path: `${TOP}/[^/]+/(?:test|bench|sim|examples)/` },
    ),
    rule(
      'no-dev-deps-in-src',
      'What src/ imports is a dependency, except for ssh2, which is bundled.',
      { path: `${TOP}/(?!node/)[^/]+/src/` },
      {
        pathNot: '/node_modules/ssh2/',
        dependencyTypes: ['npm-dev'],
        dependencyTypesNot: ['type-only', 'npm-peer'],
      },
    ),
    rule('not-to-unresolvable', 'The import leads nowhere.', {}, { couldNotResolve: true }),
    rule(
      'no-circular',
      'Values never go in a circle.',
      {},
      { circular: true, viaOnly: { dependencyTypesNot: ['type-only'] } },
    ),
    rule(
      'no-circle-of-types',
      'Give the types that both sides need a file of their own.',
      { pathNot: circlesOfTypes },
      { circular: true },
    ),
    rule(
      'not-to-own-index',
      'index.ts hands on: import from the file that declares it.',
      { path: `${TOP}/([^/]+)/src/` },
      { path: `${TOP}/$1/src/index[.]ts$` },
    ),
  ],
  options: {
    tsPreCompilationDeps: true,
    combinedDependencies: false,
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '(?:^|/)dist/|^scripts/checks/fixtures/|(?<!^scripts/)(?<=^|/)build/' },
    tsConfig: { fileName: 'tsconfig.check.json' },
    enhancedResolveOptions: {
      conditionNames: ['@mycelium/source', 'import', 'types', 'default'],
      exportsFields: ['exports'],
    },
  },
}
