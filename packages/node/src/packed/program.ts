import { bytecodeName, PACK_FILE, PARTS_FOLDER, type ProcessKind, readPack } from './format.ts'

// Importing a built-in module would evaluate all its exports and load their dependencies.
const { existsSync, openSync, readdirSync, readSync } = process.getBuiltinModule('node:fs')
const { fileURLToPath } = process.getBuiltinModule('node:url')
const { Script } = process.getBuiltinModule('node:vm')

interface Module {
  exports: unknown
}

/**
 * Opens the program's files and keeps them open, so that lazily loaded code has the same version
 * even after an update has replaced or removed the files.
 *
 * @param url - the URL of a file next to the pack file
 * @returns a `require` function for parts, such as `./cli.js`
 */
export function openProgram(url: string, kind: ProcessKind): (name: string) => unknown {
  const pack = openSync(new URL(PACK_FILE, url), 'r')
  const entry = readPack((start, size) => {
    const bytes = Buffer.allocUnsafe(size)
    return bytes.subarray(0, readSync(pack, bytes, 0, size, start))
  })
  const partsUrl = new URL(PARTS_FOLDER, url).href
  const modules = new Map<string, Module>()
  const importFile = (name: string): Promise<unknown> => import(name)
  const dlopen = openAddons(fileURLToPath(new URL(`../prebuilds/linux-${process.arch}`, url)))
  // Precompiled bytecode does not collect coverage.
  let takesBytecode = !process.env['NODE_V8_COVERAGE']

  function compile(file: string): (...parameters: readonly unknown[]) => void {
    const code = entry(file)?.toString()
    if (code === undefined) throw new Error(`${file} is not part of this program`)
    const cachedData = takesBytecode ? entry(bytecodeName(file, kind)) : undefined
    const script = new Script(code, { filename: `${partsUrl}/${file}`, cachedData })
    // V8 rejects the bytecode if its flags differ from those of the build, as in a busy daemon.
    if (script.cachedDataRejected === true) takesBytecode = false
    return script.runInThisContext() as ReturnType<typeof compile>
  }

  function load(name: string): unknown {
    if (name.startsWith('./')) return (modules.get(name) ?? run(name)).exports
    const builtin = process.getBuiltinModule(name)
    // `ws` tries to load optional packages and handles this error.
    if (builtin === undefined) throw new Error(`${name} is not part of this program`)
    return builtin
  }

  function run(name: string): Module {
    const part = compile(name.slice('./'.length))
    const module = { exports: {} }
    modules.set(name, module)
    try {
      part(module, module.exports, load, importFile, dlopen, url)
      return module
    } catch (error) {
      modules.delete(name)
      throw error
    }
  }

  return load
}

/**
 * Opens the native addons in a directory.
 * @returns a `process.dlopen` that loads the opened files
 */
function openAddons(folder: string): (module: Module, path: string) => void {
  const opened = new Map<string, string>()
  const names = existsSync(folder) && existsSync('/proc/self/fd') ? readdirSync(folder) : []
  for (const name of names.filter((one) => one.endsWith('.node'))) {
    const path = `${folder}/${name}`
    try {
      opened.set(path, `/proc/self/fd/${openSync(path, 'r')}`)
    } catch {
      // Loading this addon falls back to its path, which reports the error.
    }
  }
  return (module, path) => process.dlopen(module, opened.get(path) ?? path)
}
