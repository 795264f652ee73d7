import { bytecodeName, PACK_FILE, PARTS_FOLDER, readPack } from './format.ts'

// An `import` of one of Node's modules reads all its exports, and loads what stands behind them.
const { existsSync, openSync, readdirSync, readSync } = process.getBuiltinModule('node:fs')
const { fileURLToPath } = process.getBuiltinModule('node:url')
const { Script } = process.getBuiltinModule('node:vm')

interface Module {
  exports: unknown
}

/**
 * Opens the files of the program for the life of the process, so that what it loads late is of its
 * own version when an update has replaced or removed them.
 *
 * @param url - of a file beside the pack
 * @returns `require` for its parts, as `./cli.js`
 */
export function openProgram(url: string): (name: string) => unknown {
  const pack = openSync(new URL(PACK_FILE, url), 'r')
  const entry = readPack((start, size) => {
    const bytes = Buffer.allocUnsafe(size)
    return bytes.subarray(0, readSync(pack, bytes, 0, size, start))
  })
  const partsUrl = new URL(PARTS_FOLDER, url).href
  const modules = new Map<string, Module>()
  const importFile = (name: string): Promise<unknown> => import(name)
  const dlopen = openAddons(fileURLToPath(new URL(`../prebuilds/linux-${process.arch}`, url)))
  // Bytecode from the build counts nothing.
  let takesBytecode = !process.env['NODE_V8_COVERAGE']

  function compile(file: string): (...parameters: readonly unknown[]) => void {
    const code = entry(file)?.toString()
    if (code === undefined) throw new Error(`${file} is no part of this program`)
    const cachedData = takesBytecode ? entry(bytecodeName(file)) : undefined
    const script = new Script(code, { filename: `${partsUrl}/${file}`, cachedData })
    // V8 runs with other flags than at the build, as in a daemon.
    if (script.cachedDataRejected === true) takesBytecode = false
    return script.runInThisContext() as ReturnType<typeof compile>
  }

  function load(name: string): unknown {
    if (name.startsWith('./')) return (modules.get(name) ?? run(name)).exports
    const builtin = process.getBuiltinModule(name)
    // `ws` asks for packages that it does without.
    if (builtin === undefined) throw new Error(`${name} is no part of this program`)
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

/** @returns `process.dlopen` for the addons that are in the folder now */
function openAddons(folder: string): (module: Module, path: string) => void {
  const opened = new Map<string, string>()
  const names = existsSync(folder) && existsSync('/proc/self/fd') ? readdirSync(folder) : []
  for (const name of names.filter((one) => one.endsWith('.node'))) {
    const path = `${folder}/${name}`
    try {
      opened.set(path, `/proc/self/fd/${openSync(path, 'r')}`)
    } catch {
      // Whoever needs it hears why, by its path.
    }
  }
  return (module, path) => process.dlopen(module, opened.get(path) ?? path)
}
