// Prints the exported names of Go packages with their types, one on each line: go run go_names.go DIR ...
// The names of parameters are omitted, because programs do not depend on them.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"strings"
)

func unnamed(fields *ast.FieldList) string {
	var all []string
	for i := 0; fields != nil && i < len(fields.List); i++ {
		for range max(1, len(fields.List[i].Names)) {
			all = append(all, typeOf(fields.List[i].Type))
		}
	}
	return strings.Join(all, ", ")
}

func typeOf(kind ast.Expr) string {
	if function, ok := kind.(*ast.FuncType); ok {
		return fmt.Sprintf("func[%s](%s) (%s)", unnamed(function.TypeParams), unnamed(function.Params),
			unnamed(function.Results))
	}
	if kind == nil {
		return ""
	}
	return types.ExprString(kind)
}

// show prints a name. A struct has a line for each field, so that it may get new ones.
func show(name string, kind ast.Expr) {
	inner := kind
	if list, ok := kind.(*ast.ArrayType); ok {
		inner = list.Elt
	}
	record, ok := inner.(*ast.StructType)
	if !ok {
		fmt.Println(name, typeOf(kind))
		return
	}
	fmt.Println(name, strings.SplitN(typeOf(kind), "{", 2)[0])
	for _, field := range record.Fields.List {
		if field.Names == nil {
			fmt.Println(name, "embeds", typeOf(field.Type))
		}
		for _, one := range field.Names {
			show(name+"."+one.Name, field.Type)
		}
	}
}

func main() {
	for _, directory := range os.Args[1:] {
		paths, _ := filepath.Glob(directory + "/*.go")
		for _, path := range paths {
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
			if err != nil || strings.HasSuffix(path, "_test.go") || !ast.FileExports(file) {
				continue
			}
			prefix := file.Name.Name + "."
			ast.Inspect(file, func(node ast.Node) bool {
				switch one := node.(type) {
				case *ast.FuncDecl:
					if owner := unnamed(one.Recv); owner == "" {
						show(prefix+one.Name.Name, one.Type)
					} else if ast.IsExported(strings.TrimPrefix(owner, "*")) {
						show(prefix+"("+owner+")."+one.Name.Name, one.Type)
					}
					return false
				case *ast.TypeSpec:
					show(prefix+one.Name.Name, one.Type)
				case *ast.ValueSpec:
					for _, name := range one.Names {
						show(prefix+name.Name, one.Type)
					}
				}
				return true
			})
		}
	}
}
