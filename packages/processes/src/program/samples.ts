/** Small programs for drills, examples and tests. They are text, so they need no compiler. */
import { runWasmOpt } from './binaryen.ts'

/** Both programs keep one `iovec` at the address 0, and the result of a call at 8. */
const TRANSFERS = `
  (import "wasi_snapshot_preview1" "fd_read" (func $fd_read (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_write" (func $fd_write (param i32 i32 i32 i32) (result i32)))
  ${['read', 'write']
    .map(
      (name) => `
  ;; Returns the number of bytes, or 0 at the end or after an error.
  (func $${name} (param $fd i32) (param $at i32) (param $size i32) (result i32)
    (i32.store (i32.const 0) (local.get $at))
    (i32.store (i32.const 4) (local.get $size))
    (i32.store (i32.const 8) (i32.const 0))
    (drop (call $fd_${name} (local.get $fd) (i32.const 0) (i32.const 1) (i32.const 8)))
    (i32.load (i32.const 8)))`,
    )
    .join('')}`

const CAT = `(module ${TRANSFERS}
  (memory (export "memory") 1)
  (func (export "_start")
    (loop $copy
      (br_if $copy (call $write (i32.const 1) (i32.const 16)
        (call $read (i32.const 0) (i32.const 16) (i32.const 65520)))))))`

/**
 * The counter's memory has the input at 1024, the events at 32768, the subscriptions at 65536, and
 * 1 KiB of answers for each descriptor at 98304. A subscription has its own address as user data,
 * and the range of its unsent answers in its padding. It waits for input (1), or for room (2) while
 * answers are unsent, so that a slow client blocks no other.
 */
const COUNTER = `(module
  (import "wasi_snapshot_preview1" "poll_oneoff" (func $poll (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "sock_accept" (func $accept (param i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_close" (func $close (param i32) (result i32)))
  ${TRANSFERS}
  (memory (export "memory") 10)
  (data (i32.const 16) "count ")
  (global $count (mut i64) (i64.const 0))
  (global $listEnd (mut i32) (i32.const 65536))

  (func $subscribe (param $fd i32)
    (i32.store (global.get $listEnd) (global.get $listEnd))
    (i32.store offset=8 (global.get $listEnd) (i32.const 1))
    (i32.store offset=16 (global.get $listEnd) (local.get $fd))
    (global.set $listEnd (i32.add (global.get $listEnd) (i32.const 48))))

  ;; Closes a connection, and moves the last subscription to its place.
  (func $remove (param $item i32)
    (drop (call $close (i32.load offset=16 (local.get $item))))
    (global.set $listEnd (i32.sub (global.get $listEnd) (i32.const 48)))
    (memory.copy (local.get $item) (global.get $listEnd) (i32.const 48))
    (i32.store (local.get $item) (local.get $item)))

  ;; Writes a decimal number, and returns its end.
  (func $digits (param $at i32) (param $value i64) (result i32)
    (if (i64.ge_u (local.get $value) (i64.const 10))
      (then (local.set $at
        (call $digits (local.get $at) (i64.div_u (local.get $value) (i64.const 10))))))
    (i64.store8 (local.get $at)
      (i64.add (i64.const 48) (i64.rem_u (local.get $value) (i64.const 10))))
    (i32.add (local.get $at) (i32.const 1)))

  ;; Writes an answer for each newline of the input, and returns their end.
  (func $answer (param $at i32) (param $left i32) (result i32)
    (loop $bytes
      (if (i32.eq (i32.load8_u offset=1023 (local.get $left)) (i32.const 10))
        (then
          (global.set $count (i64.add (global.get $count) (i64.const 1)))
          (memory.copy (local.get $at) (i32.const 16) (i32.const 6))
          (local.set $at (call $digits (i32.add (local.get $at) (i32.const 6)) (global.get $count)))
          (i32.store8 (local.get $at) (i32.const 10))
          (local.set $at (i32.add (local.get $at) (i32.const 1)))))
      (br_if $bytes (local.tee $left (i32.sub (local.get $left) (i32.const 1)))))
    (local.get $at))

  (func $serve (param $item i32) (local $fd i32) (local $at i32) (local $end i32) (local $size i32)
    (local.set $fd (i32.load offset=16 (local.get $item)))
    (local.set $at (i32.load offset=24 (local.get $item)))
    (local.set $end (i32.load offset=28 (local.get $item)))
    (if (i32.eq (i32.load offset=8 (local.get $item)) (i32.const 1))
      (then
        (local.set $size (call $read (local.get $fd) (i32.const 1024) (i32.const 32)))
        (if (i32.eqz (local.get $size)) (then (call $remove (local.get $item)) (return)))
        (local.set $at (i32.add (i32.const 98304) (i32.mul (local.get $fd) (i32.const 1024))))
        (local.set $end (call $answer (local.get $at) (local.get $size)))))
    (local.set $size
      (call $write (local.get $fd) (local.get $at) (i32.sub (local.get $end) (local.get $at))))
    ;; If a writable connection takes nothing, it was reset.
    (if (i32.and (i32.eqz (local.get $size))
          (i32.eq (i32.load offset=8 (local.get $item)) (i32.const 2)))
      (then (call $remove (local.get $item)) (return)))
    (local.set $at (i32.add (local.get $at) (local.get $size)))
    (i32.store offset=24 (local.get $item) (local.get $at))
    (i32.store offset=28 (local.get $item) (local.get $end))
    (i32.store offset=8 (local.get $item)
      (select (i32.const 1) (i32.const 2) (i32.eq (local.get $at) (local.get $end)))))

  (func (export "_start") (local $left i32) (local $item i32)
    (call $subscribe (i32.const 3))
    (loop $polls
      (drop (call $poll (i32.const 65536) (i32.const 32768)
        (i32.div_u (i32.sub (global.get $listEnd) (i32.const 65536)) (i32.const 48)) (i32.const 8)))
      (local.set $left (i32.mul (i32.load (i32.const 8)) (i32.const 32)))
      ;; The events are served from the last, so that a removal moves none that is still due.
      (loop $events
        (local.set $left (i32.sub (local.get $left) (i32.const 32)))
        (local.set $item (i32.load offset=32768 (local.get $left)))
        (if (i32.eq (local.get $item) (i32.const 65536))
          (then
            (if (call $accept (i32.const 3) (i32.const 4) (i32.const 8)) (then (unreachable)))
            (call $subscribe (i32.load (i32.const 8))))
          (else (call $serve (local.get $item))))
        (br_if $events (local.get $left)))
      (br $polls))))`

/**
 * Returns a sample program, which is not prepared yet.
 * - `counter` needs a listening socket. For each newline from any connection, it increments one
 *   counter and answers `count N` and a newline. It closes a connection at its end.
 * - `cat` copies its standard input to its standard output, and exits with 0 at the end.
 *
 * @throws {ProcessToolError} `ERR_PROCESS_TOOL` if `wasm-opt` is not installed
 */
export async function sampleModule(name: 'counter' | 'cat'): Promise<Uint8Array> {
  return await runWasmOpt({ counter: COUNTER, cat: CAT }[name])
}
