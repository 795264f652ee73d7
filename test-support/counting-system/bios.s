# The boot sector of counting-system.ts. The counts are in the second sector.
        .code16
        .set boots, 0x7e00
        .set shutdowns, 0x7e01

        xor %ax, %ax
        mov %ax, %ds
        mov %ax, %es
        mov $0x02, %ah          # Read the counts.
        call disk
        incb boots
        mov $0x03, %ah          # Write them.
        call disk
        mov boots, %ax
        add %al, line + 5
        add %ah, line + 13
        mov $0x602, %dx         # PM1 enable: the power button.
        mov $0x100, %ax
        out %ax, %dx

print:  mov $line, %si
        mov $end - line, %cx
        mov $0x3f8, %dx
        rep outsb
        hlt                     # Each waits for a tick of 55 ms.
        hlt
        hlt
        mov $0x600, %dx         # PM1 status.
        in %dx, %ax
        test $0x100, %ax
        jz print

        incb shutdowns
        mov $0x03, %ah
        call disk
        mov $0x604, %dx         # PM1 control: power off.
        mov $0x2000, %ax
        out %ax, %dx
off:    jmp off

disk:   mov $1, %al
        mov $boots, %bx
        mov $2, %cx
        mov $0x80, %dx
        int $0x13
        ret

line:   .ascii "boot 0 clean 0 login:\n"
end:    .org 510
        .word 0xaa55
