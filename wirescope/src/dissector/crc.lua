-- The CRC-32C of BlazingMQ's messages.

-- Lua 5.2 has no bit operators, but Wireshark provides the library `bit`.
local bxor, rshift = bit.bxor, bit.rshift

-- `CRC[n][byte]` is what a byte contributes to the CRC if `n` more bytes follow it.
local CRC = { [0] = {} }
for byte = 0, 255 do
    local crc = byte
    for _ = 1, 8 do
        crc = bxor(rshift(crc, 1), crc % 2 == 1 and 0x82F63B78 or 0)
    end
    CRC[0][byte] = crc
end

-- Continues a CRC with one byte.
local function crc_step(crc, byte)
    return bxor(rshift(crc, 8), CRC[0][bxor(crc, byte) % 256])
end

for n = 1, 15 do
    CRC[n] = {}
    for byte = 0, 255 do
        CRC[n][byte] = crc_step(CRC[n - 1][byte], 0)
    end
end

-- Returns the CRC-32C of a string as a signed number, like all results of `bit`.
local function crc32c(bytes)
    local crc = -1
    -- Calls of functions take most of the time, so this loop handles blocks of 16 bytes ("slicing-by-16").
    local blocks_end = #bytes - #bytes % 16
    for at = 1, blocks_end, 16 do
        local a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p = bytes:byte(at, at + 15)
        -- The CRC so far changes only the first four bytes.
        local word = bxor(crc, ((d * 256 + c) * 256 + b) * 256 + a)
        a, b, c, d = word % 256, rshift(word, 8) % 256, rshift(word, 16) % 256, rshift(word, 24)
        crc = bxor(
            CRC[15][a], CRC[14][b], CRC[13][c], CRC[12][d], CRC[11][e], CRC[10][f], CRC[9][g], CRC[8][h],
            CRC[7][i], CRC[6][j], CRC[5][k], CRC[4][l], CRC[3][m], CRC[2][n], CRC[1][o], CRC[0][p])
    end
    for at = blocks_end + 1, #bytes do
        crc = crc_step(crc, bytes:byte(at))
    end
    return bit.bnot(crc)
end
