"""The registry predicts repeats by the table against which the SDKs are tested."""

from sdk_contract.repeats import list_failed_calls

from registry.design.record.repeats import Call, is_repeated, is_repeated_by_files


def test_every_case_of_the_table():
    for case in list_failed_calls():
        answers = {"contract": case.contract, "operation": case.operation}
        call = Call(protocol=case.protocol, method=case.method, has_key=case.key, **answers)
        assert is_repeated(call, case.failure, was_redirected=case.redirected) == case.is_repeated, case
        for is_reads_only in (False, True):
            expected = case.is_repeated_by_generated_files(reads_only=is_reads_only)
            assert is_repeated_by_files(call, is_reads_only=is_reads_only) == expected, case
