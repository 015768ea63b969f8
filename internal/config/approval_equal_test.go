package config

import (
	"reflect"
	"testing"
)

// If equal missed a key, a second name of a machine would be a way around that rule.
func TestEveryKeyOfApprovalMakesADifference(t *testing.T) {
	for i := range reflect.TypeFor[OwnApproval]().NumField() {
		var own OwnApproval
		field := reflect.ValueOf(&own).Elem().Field(i)
		if field.Kind() == reflect.Slice {
			field.Set(reflect.MakeSlice(field.Type(), 0, 0))
		} else {
			field.Set(reflect.New(field.Type().Elem()))
		}
		if same := own; own.equal(&OwnApproval{}) || !own.equal(&same) {
			t.Errorf("equal is wrong about %s", reflect.TypeFor[OwnApproval]().Field(i).Name)
		}
	}
}
