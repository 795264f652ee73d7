import { existsSync, readFileSync } from 'node:fs'
import { defineConfig, type Options } from 'tsup'

/** Libraries: bundled from their own sources; everything imported by name stays an import. */
const libraries = [
  'interface',
  'disk',
  'grpc',
  'simulator',
  'identity',
  'raft',
  'lease',
  'images',
  'places',
  'volume',
  'fabric',
  'component',
  'rhizomorph',
  'consensus',
  'ram',
  'spores',
  'tasks',
  'endpoints',
  'gateway',
  'cni',
  'csi',
  'nbd',
  'storage',
  'etcd',
  'endophyte',
  'vms',
  'compose',
  'kubernetes',
  'drills',
].filter((name) => existsSync(`packages/${name}/src/index.ts`))

/** The sources that a package exports. */
function entries(name: string): string[] {
  const { exports } = JSON.parse(readFileSync(`packages/${name}/package.json`, 'utf8')) as {
    readonly exports: Readonly<Record<string, string | Readonly<Record<string, string>>>>
  }
  return Object.values(exports)
    .flatMap((target) => (typeof target === 'string' ? [] : (target['@mycelium/source'] ?? [])))
    .map((file) => `packages/${name}/${file.slice('./'.length)}`)
}

export default defineConfig(
  libraries.map((name): Options => ({
    format: 'esm',
    platform: 'node',
    target: 'node22',
    sourcemap: true,
    dts: false, // declarations come from `tsc -b`
    clean: false, // would delete them
    entry: entries(name),
    outDir: `packages/${name}/dist`,
    skipNodeModulesBundle: true,
  })),
)
