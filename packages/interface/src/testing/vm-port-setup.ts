import type { VmPort } from '../vm-port.ts'

/** The fixture of {@link vmPortCases}: a VM that has never run, and its network. */
export interface VmPortSetup extends AsyncDisposable {
  /** Returns the connected port of another host. */
  port(): Promise<VmPort>
  /** Returns a length-prefixed frame that carries a number and is valid in both directions. */
  frame(number: number): Uint8Array
  /** Extracts the numbers from frames. */
  numbersIn(frames: Uint8Array): readonly number[]
  /** Returns the numbers of the frames that were seen outside, in order. */
  seen(): readonly number[]
  /** Sends the guest a frame with this number from outside. */
  arrive(number: number): void
}
