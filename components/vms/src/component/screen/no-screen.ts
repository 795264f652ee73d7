import { UsageError } from '@mycelium/component'

/** @throws {UsageError} the VM does not boot by its own loader */
export function checkHasScreen(vm: { readonly name: string; readonly firmware?: unknown }): void {
  if (vm.firmware !== undefined) return
  throw new UsageError(
    `${vm.name} has no screen, because it boots our kernel: mycelium vm console ${vm.name}`,
  )
}
