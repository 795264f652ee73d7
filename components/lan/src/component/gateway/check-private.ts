import { UsageError } from '@mycelium/component'
import type { NetworkedVm } from '../../core/networked-vm.ts'

/** @throws {UsageError} one of these TCP ports or port ranges is private and must not be opened */
export function checkPrivate(
  { name, privatePorts }: Pick<NetworkedVm, 'name' | 'privatePorts'>,
  ports: readonly { readonly guest: number; readonly count?: number }[],
): void {
  const found = privatePorts?.find((port) =>
    ports.some(({ guest, count = 1 }) => port >= guest && port < guest + count),
  )
  if (found !== undefined) throw new UsageError(`port ${found} of ${name} is private: take another`)
}
