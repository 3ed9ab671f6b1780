package main

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/printer"
	"go/token"
	"regexp"
	"strconv"
	"strings"
)

// An op is one field of a body, or a run of fields of fixed size. It becomes the op of package
// wire, which explains the fields.
type op struct {
	do            string
	null, compact bool
	mem, n        int
	body          []op // the element of an array, the fields of a struct, the known tags of tags
	// names has the name of the field. A run has several, each with the field's size after a colon.
	names []string
}

// An unroller unrolls one readFrom for one version.
type unroller struct {
	version  int
	flexible bool
	sizes    map[string]int
	err      error // about the first code that it does not know
}

// expect fails unless code has a known form. It returns known.
func (u *unroller) expect(known bool, what string, code ast.Node) bool {
	if !known && u.err == nil {
		u.err = fmt.Errorf("unknown %s: %s", what, text(code))
	}
	return known
}

// block appends the fields that a run of statements reads, in order.
func (u *unroller) block(ops []op, stmts ...ast.Stmt) []op {
	for _, s := range stmts {
		// The length of an array comes before its type.
		if last := len(ops) - 1; last >= 0 && ops[last].do == arrayLength {
			u.array(&ops[last], s)
			continue
		}
		switch s := s.(type) {
		case nil: // a missing else
		case *ast.BlockStmt:
			ops = u.block(ops, s.List...)
		case *ast.AssignStmt:
			ops = u.assign(ops, s)
		case *ast.ExprStmt:
			ops = u.read(ops, s, s.X)
		case *ast.IfStmt:
			ops = u.ifStmt(ops, s)
		case *ast.ForStmt:
			ops = append(ops, op{do: "tags", body: u.tagLoop(s)})
		default:
			u.expect(!reads(s), "statement", s)
		}
	}
	return ops
}

// fields returns the fields of a struct, an element of an array, or a tag.
func (u *unroller) fields(stmts []ast.Stmt) []op {
	ops := u.block(nil, stmts...)
	if len(ops) > 0 {
		u.expect(ops[len(ops)-1].do != arrayLength, "array without a loop", stmts[0])
	}
	return ops
}

// arrayLength is the op of an array whose loop has not come yet.
const arrayLength = "length"

// array reads a statement between an array's length and its loop, or the loop.
func (u *unroller) array(a *op, s ast.Stmt) {
	switch s := s.(type) {
	case *ast.IfStmt:
		if or, ok := s.Cond.(*ast.BinaryExpr); ok && or.Op == token.LOR && text(or.Y) == "l == 0" {
			a.null = !u.cond(or.X) // if version < N || l == 0 { a = []T{} }
		} else if text(s.Cond) == "l > 0" {
			a.mem = u.allocated(s.Body.List[0])
		} else {
			u.expect(strings.HasPrefix(text(s.Cond), "!b.Ok()"), "condition in an array", s)
		}
	case *ast.RangeStmt:
		u.expect(a.mem > 0 && text(s.X) == "a", "loop", s.X)
		element := u.fields(s.Body.List)
		a.do, a.n = "arr", minSize(element)
		if fixed := len(element) == 1 && element[0].do == "skip"; !fixed {
			a.body = element
		}
	default:
		u.expect(text(s) == "a = a[:0]", "statement in an array", s)
	}
}

// minSize returns the smallest size of fields.
func minSize(ops []op) int {
	size := 0
	for _, o := range ops {
		switch {
		case o.do == "skip":
			size += o.n
		case o.compact || o.do == "tags" || o.do == "opt":
			size++
		case o.do == "str":
			size += 2
		default:
			size += 4
		}
	}
	return size
}

var allocation = regexp.MustCompile(`^a = append\(a, make\(\[\](.+), l\)\.\.\.\)$| = new\((\w+)\)$`)

// allocated returns the size of T in a = append(a, make([]T, l)...), or in x = new(T).
func (u *unroller) allocated(s ast.Stmt) (size int) {
	if m := allocation.FindStringSubmatch(text(s)); m != nil {
		size = u.sizes[m[1]+m[2]]
	}
	u.expect(size > 0, "type", s)
	return size
}

// assign reads an assignment that reads a field, names the one before, or sets isFlexible.
func (u *unroller) assign(ops []op, s *ast.AssignStmt) []op {
	switch {
	case text(s.Lhs[0]) == "isFlexible":
		u.flexible = u.cond(s.Rhs[0])
	case text(s.Rhs[0]) == "v" && fieldOf(s) != "":
		last := &ops[len(ops)-1]
		last.names = append(last.names, fieldOf(s))
	case text(s) != "b := kbin.Reader{Src: src}":
		return u.read(ops, s, s.Rhs[0])
	}
	return ops
}

// read appends the field that the statement s reads with the expression e, if s uses the reader.
func (u *unroller) read(ops []op, s ast.Stmt, e ast.Expr) []op {
	if !reads(s) {
		return ops
	}
	field, known := u.primitive(e)
	if !u.expect(known, "read", s) {
		return ops
	}
	switch name := fieldOf(s); {
	case name == "" || field.do == "tags":
	case field.do == "skip":
		field.names = []string{fmt.Sprint(name, ":", field.n)}
	default:
		field.names = []string{name}
	}
	if last := len(ops) - 1; last >= 0 && ops[last].do == "skip" && field.do == "skip" {
		ops[last].n += field.n
		ops[last].names = append(ops[last].names, field.names...)
		return ops
	}
	return append(ops, field)
}

// primitive returns the op of a call of one of kmsg's functions that read.
func (u *unroller) primitive(e ast.Expr) (field op, known bool) {
	call, ok := e.(*ast.CallExpr)
	if !ok {
		return field, false
	}
	field, known = primitives[text(call.Fun)]
	if !known && len(call.Args) == 1 { // a conversion, as in ACLOperation(readInt8(&b))
		return u.primitive(call.Args[0])
	}
	for _, arg := range call.Args {
		switch text(arg) {
		case "isFlexible":
			field.compact = u.flexible
		case "v": // a string that is never null, behind a pointer
			field.mem = stringBytes
		}
	}
	return field, known
}

var ownField = regexp.MustCompile(`(?:^|&)s\.(\w+)`)

// fieldOf returns X for a statement that assigns to s.X or passes &s.X, and otherwise "".
func fieldOf(s ast.Stmt) string {
	if m := ownField.FindStringSubmatch(text(s)); m != nil {
		return m[1]
	}
	return ""
}

// stringBytes is the memory of a string that kmsg keeps behind a pointer, without its text.
const stringBytes = 16

var primitives = map[string]op{
	"readBool":           {do: "skip", n: 1},
	"readInt8":           {do: "skip", n: 1},
	"readInt16":          {do: "skip", n: 2},
	"readUint16":         {do: "skip", n: 2},
	"readInt32":          {do: "skip", n: 4},
	"readInt64":          {do: "skip", n: 8},
	"b.Float64":          {do: "skip", n: 8},
	"readUuid":           {do: "skip", n: 16},
	"readString":         {do: "str"},
	"readNullableString": {do: "str", null: true, mem: stringBytes},
	"readBytes":          {do: "byt"},
	"readNullableBytes":  {do: "byt", null: true},
	"readArrayLen":       {do: arrayLength},
	"b.ArrayLen":         {do: arrayLength},
	"internalReadTags":   {do: "tags"},
}

func (u *unroller) ifStmt(ops []op, s *ast.IfStmt) []op {
	switch {
	case text(s.Init) == "present := b.Int8()":
		first := s.Body.List[0]
		return append(ops, op{do: "opt", mem: u.allocated(first), body: u.fields(s.Body.List), names: []string{fieldOf(first)}})
	case s.Init != nil:
		u.expect(text(s.Init) == "err := b.Complete()", "if", s.Init)
		return ops
	case u.cond(s.Cond):
		return u.block(ops, s.Body)
	}
	return u.block(ops, s.Else)
}

// cond evaluates a condition for this version.
func (u *unroller) cond(e ast.Expr) bool {
	values := map[string]bool{"isFlexible": u.flexible}
	key := text(e)
	if b, ok := e.(*ast.BinaryExpr); ok {
		if b.Op == token.LAND {
			return u.cond(b.X) && u.cond(b.Y)
		}
		if n, err := strconv.Atoi(text(b.Y)); err == nil && text(b.X) == "version" {
			values = map[string]bool{">=": u.version >= n, "<=": u.version <= n, "<": u.version < n}
			key = b.Op.String()
		}
	}
	value, known := values[key]
	u.expect(known, "condition", e)
	return value
}

// tagLoop reads the loop over tagged fields of a struct that knows some.
func (u *unroller) tagLoop(s *ast.ForStmt) (tags []op) {
	u.expect(text(s.Init) == "i := b.Uvarint()", "loop", s.Init)
	sw, ok := s.Body.List[0].(*ast.SwitchStmt)
	if !u.expect(ok && len(s.Body.List) == 1 && text(sw.Init) == "key := b.Uvarint()", "loop body", s.Body) {
		return nil
	}
	for _, c := range sw.Body.List {
		if c := c.(*ast.CaseClause); c.List != nil {
			n, err := strconv.Atoi(text(c.List[0]))
			u.expect(err == nil && text(c.Body[0]) == "b := kbin.Reader{Src: b.Span(int(b.Uvarint()))}", "tag", c)
			tags = append(tags, op{do: "tag", n: n, body: u.fields(c.Body[1:])})
		}
	}
	return tags
}

// reads reports whether a statement uses the reader.
func reads(s ast.Stmt) bool {
	_, returns := s.(*ast.ReturnStmt)
	for n := range ast.Preorder(s) {
		if id, ok := n.(*ast.Ident); ok && id.Name == "b" {
			return !returns
		}
	}
	return false
}

// text prints code.
func text(n ast.Node) string {
	if n == nil {
		return ""
	}
	var b bytes.Buffer
	if err := printer.Fprint(&b, token.NewFileSet(), n); err != nil {
		return err.Error()
	}
	return b.String()
}
