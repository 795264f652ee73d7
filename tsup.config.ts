import { readFileSync } from 'node:fs'
import { defineConfig, type Options } from 'tsup'
import { VERSION_CHECK, withLateBuiltins } from './scripts/build/node-version.ts'
import { embedPrograms } from './test-support/embed-programs.ts'
import { PACKAGE_NAMES, packagePath } from './test-support/package-paths.ts'

/** The libraries. Each is bundled from its own sources, and imports of packages stay external. */
const libraries = PACKAGE_NAMES.filter((name) => name !== 'node')

/** Returns the source files of a package's entry points. */
function entries(name: string): string[] {
  const { exports } = JSON.parse(readFileSync(packagePath(`${name}/package.json`), 'utf8')) as {
    readonly exports: Readonly<Record<string, string | Readonly<Record<string, string>>>>
  }
  return Object.values(exports)
    .flatMap((target) => (typeof target === 'string' ? [] : (target['@mycelium/source'] ?? [])))
    .map((file) => packagePath(`${name}/${file.slice('./'.length)}`))
}

/**
 * The SSH server contains its one tested version of ssh2, whose install scripts would download
 * Node's headers and compile optional addons. ssh2 is CommonJS, so it needs `require`.
 */
const WITH_SSH2: Options = {
  skipNodeModulesBundle: false,
  external: [/^@mycelium\//, 'commander', 'zod', 'cpu-features', /\.node$/],
  banner: {
    js: `${VERSION_CHECK}
const require = process.getBuiltinModule('module').createRequire(import.meta.url);`,
  },
}

const WITH_PROGRAMS: Options = {
  esbuildPlugins: [
    {
      name: 'with-programs',
      setup: (build) =>
        build.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
          const contents = await embedPrograms(readFileSync(path, 'utf8'), path)
          return contents === undefined ? undefined : { contents, loader: 'ts' }
        }),
    },
  ],
}

export default defineConfig(
  libraries.map((name): Options => ({
    format: 'esm',
    platform: 'node',
    target: 'node26',
    sourcemap: true,
    dts: false, // Declarations come from `tsc -b`.
    clean: false, // Cleaning would delete the declarations.
    entry: entries(name),
    outDir: packagePath(`${name}/dist`),
    skipNodeModulesBundle: true,
    // `traces` is no library for other programs, and does not depend on `interface`.
    ...(name !== 'traces' && { banner: { js: VERSION_CHECK } }),
    plugins: [{ name: 'late-builtins', renderChunk: (code) => ({ code: withLateBuiltins(code) }) }],
    ...(name === 'ssh' && WITH_SSH2),
    ...WITH_PROGRAMS,
  })),
)
