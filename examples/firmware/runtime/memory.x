/* The micro:bit has 256 KiB of flash and 16 KiB of RAM. The stack is below all data, so that an overflow is a fault and corrupts nothing. */
MEMORY {
  FLASH : ORIGIN = 0x00000000, LENGTH = 256K
  STACK : ORIGIN = 0x20000000, LENGTH = 10K
  RAM : ORIGIN = 0x20000000 + 10K, LENGTH = 6K
}
_stack_end = ORIGIN(STACK);
_stack_start = ORIGIN(STACK) + LENGTH(STACK);
