/** Chooses the kernel modules that the Compose guest loads at each boot. */

const SIGNATURE_MARK = '~Module signature appended~\n'
/** The size of Linux's `struct module_signature`, which ends with the signature's length. */
const SIGNATURE_INFO_BYTES = 12

/**
 * Returns the paths of modules and of all that they depend on, in load order. It leaves out the
 * names that `modules.dep` lacks, such as those that are built into the kernel.
 *
 * @param dependencies - the text of `modules.dep`
 */
export function inLoadOrder(dependencies: string, names: readonly string[]): string[] {
  const lines = dependencies.split('\n').map((line) => line.split(/:? +|:$/).filter(Boolean))
  const byName = new Map(lines.map((paths) => [moduleName(paths[0] ?? ''), paths]))
  // A line has a module and then all that it needs, and modprobe loads them from the last.
  return [...new Set(names.flatMap((name) => byName.get(name)?.toReversed() ?? []))]
}

/** Returns a module's name. Its file may be compressed: `virtio.ko` or `virtio.ko.xz`. */
export function moduleName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1).replace(/\.ko(\.\w+)?$/, '')
}

/** Returns an uncompressed module without the signature at its end, if it has one. */
export function withoutSignature(module: Uint8Array): Uint8Array {
  const markAt = module.length - SIGNATURE_MARK.length
  if (new TextDecoder().decode(module.subarray(markAt)) !== SIGNATURE_MARK) return module
  const bytes = new DataView(module.buffer, module.byteOffset).getUint32(markAt - 4)
  return module.subarray(0, markAt - SIGNATURE_INFO_BYTES - bytes)
}
