/** Decides how much of a project's memory is always reserved. */
import { FLOOR_MEBIBYTES, GUESSED_MEBIBYTES_MIN } from '../read/select-model.ts'

interface Memory {
  readonly memoryMebibytes?: number | undefined
  readonly memoryFloorMebibytes?: number | undefined
}

/**
 * Returns the floor after a deploy. A size that was ever named stays reserved in full. A guess
 * follows the sizes that the services state.
 */
export function floorAfterDeploy(
  vm: Memory | undefined,
  { wishes, defaults }: { readonly wishes: Memory; readonly defaults: Memory },
): number | undefined {
  const { memoryMebibytes: size, memoryFloorMebibytes: floor } = vm ?? defaults
  if (wishes.memoryMebibytes !== undefined) return wishes.memoryMebibytes
  if (vm === undefined || size === undefined || defaults.memoryMebibytes === undefined) return floor
  const isGuessed = floor === undefined ? size === defaults.memoryMebibytes : floor < size
  const stated = defaults.memoryFloorMebibytes ?? (floor && size)
  return isGuessed && stated ? Math.min(size, stated) : floor
}

/**
 * Returns the floor that an update gives to a guest of an earlier release, if any. Those did not
 * record whether a size was named, so only the usual guess counts as one.
 */
export function floorAfterUpdate(vm: Memory): number | undefined {
  const isUsual = vm.memoryMebibytes === GUESSED_MEBIBYTES_MIN
  return vm.memoryFloorMebibytes === undefined && isUsual ? FLOOR_MEBIBYTES : undefined
}
