package io.github.minikafka;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** The constants of a class file, which name each method that the class calls (JVM specification, 4.4). */
final class ConstantPool {
    private static final int COUNT_OFFSET = 8;

    private static final int UTF8 = 1;
    private static final int LONG = 5;
    private static final int DOUBLE = 6;
    private static final int CLASS = 7;
    private static final int STRING = 8;
    private static final int METHOD_REF = 10;
    private static final int METHOD_HANDLE = 15;
    private static final int METHOD_TYPE = 16;

    private final ByteBuffer file;
    /** Where the content of each constant begins, by its index. */
    private final int[] offsets;
    private final List<Integer> methodOffsets = new ArrayList<>();

    ConstantPool(byte[] classFile) {
        file = ByteBuffer.wrap(classFile);
        offsets = new int[file.getChar(COUNT_OFFSET)];
        int offset = COUNT_OFFSET + 2;
        for (int index = 1; index < offsets.length; index++) {
            int tag = file.get(offset++);
            offsets[index] = offset;
            if (tag == METHOD_REF) {
                methodOffsets.add(offset);
            } else if (tag == LONG || tag == DOUBLE) {
                index++; // These take two indexes.
            }
            offset += contentBytes(tag, offset);
        }
    }

    private int contentBytes(int tag, int offset) {
        switch (tag) {
            case UTF8:
                return 2 + file.getChar(offset);
            case CLASS:
            case STRING:
            case METHOD_TYPE:
                return 2;
            case METHOD_HANDLE:
                return 3;
            case LONG:
            case DOUBLE:
                return 8;
            default:
                return 4;
        }
    }

    /** Reports whether the class refers to a method of another one, whose name is written with slashes. */
    boolean hasMethod(String owner, String name) {
        return methodOffsets.stream().anyMatch(offset -> nameAt(offset).equals(owner) && nameAt(offset + 2).equals(name));
    }

    /** Follows the index at an offset to a class or a method. Both begin with the index of their name. */
    private String nameAt(int offset) {
        int named = offsets[file.getChar(offset)];
        int text = offsets[file.getChar(named)];
        return new String(file.array(), text + 2, file.getChar(text), ISO_8859_1);
    }
}
